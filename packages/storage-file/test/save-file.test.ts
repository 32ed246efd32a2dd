import { lstat, mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { saveFile } from '../src/save-file.ts'

beforeEach((context) => {
  context.skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
})

async function newDirectory(): Promise<(name: string) => string> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-save-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await mkdir(join(directory, 'volume/daily'), { recursive: true })
  return (name) => join(directory, name)
}

const save = (path: string, text: string) => saveFile(path, Readable.from([Buffer.from(text)]))

test('saveFile follows a chain of links, whether or not the target exists', async () => {
  const path = await newDirectory()
  await symlink(path('volume/daily'), path('daily'))
  await symlink('../file', path('volume/daily/today'))
  await symlink('daily/today', path('latest'))
  for (const text of ['first', 'second']) {
    await save(path('latest'), text)
    expect(await readFile(path('volume/file'), 'utf8')).toBe(text)
  }
  expect((await lstat(path('latest'))).isSymbolicLink()).toBe(true)
  expect((await readdir(path('volume'))).sort()).toEqual(['daily', 'file'])
})

test.for([
  ['a missing directory', 'unmounted/file', 'ENOENT'],
  ['itself', 'link', 'ELOOP'],
  ['a directory', 'volume', 'is not a regular file'],
] as const)('saveFile rejects a link to %s, and keeps the link', async ([, target, message]) => {
  const path = await newDirectory()
  await symlink(target, path('link'))
  await expect(save(path('link'), 'text')).rejects.toThrow(message)
  expect((await lstat(path('link'))).isSymbolicLink()).toBe(true)
  expect((await readdir(path(''))).sort()).toEqual(['link', 'volume'])
})
