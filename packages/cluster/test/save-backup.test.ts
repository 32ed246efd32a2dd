import { mkdtemp, readdir, readFile, rm, stat, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readBackup, saveBackup } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

/** Starts a member and saves its first backup. */
async function saveFirst() {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-backup-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const path = join(directory, 'file')
  const member = await startInRealTime({})
  await saveBackup(member, path)
  return { directory, path, member, first: await readFile(path) }
}

test('overlapping calls of saveBackup leave one complete, private file', async () => {
  const { directory, path, member } = await saveFirst()
  const { index } = await member.node.propose(COMMAND)
  await Promise.all([1, 2, 3].map(() => saveBackup(member, path)))
  expect((await readBackup(await readFile(path))).index).toBeGreaterThanOrEqual(index)
  expect(await readdir(directory)).toEqual(['file'])
  // Windows has no permission bits.
  expect((await stat(path)).mode & 0o777).toBe(process.platform === 'win32' ? 0o666 : 0o600)
})

test('saveBackup replaces the target of a symbolic link', async ({ skip }) => {
  skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
  const { directory, path, member } = await saveFirst()
  const { index } = await member.node.propose(COMMAND)
  await symlink(path, join(directory, 'link'))
  await saveBackup(member, join(directory, 'link'))
  expect((await readBackup(await readFile(path))).index).toBeGreaterThanOrEqual(index)
})

test('saveBackup creates the missing target of a symbolic link', async ({ skip }) => {
  skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
  const { directory, path, member } = await saveFirst()
  await rm(path)
  await symlink(path, join(directory, 'link'))
  await saveBackup(member, join(directory, 'link'))
  expect((await readBackup(await readFile(path))).index).toBeGreaterThan(0)
})

test('a backup that fails midway leaves the previous file unchanged', async () => {
  const { directory, path, member, first } = await saveFirst()
  await member.node.propose(COMMAND)
  async function* backup(): AsyncGenerator<Uint8Array> {
    for await (const chunk of member.backup()) {
      yield chunk
      throw new Error('interrupted')
    }
  }
  await expect(saveBackup({ backup }, path)).rejects.toThrow('interrupted')
  expect(await readFile(path)).toEqual(first)
  expect(await readdir(directory)).toEqual(['file'])
})

test('a backup that is aborted or cannot start leaves the previous file unchanged', async () => {
  const { path, member, first } = await saveFirst()
  const signal = AbortSignal.abort(new Error('cancelled'))
  await expect(saveBackup(member, path, { signal })).rejects.toThrow('cancelled')
  await member.close()
  await expect(saveBackup(member, path)).rejects.toMatchObject({ code: 'STOPPED' })
  expect(await readFile(path)).toEqual(first)
})

test('saveBackup rejects invalid arguments and a missing directory', async () => {
  const { directory, path, member } = await saveFirst()
  await expect(saveBackup(member.backup() as never, path)).rejects.toThrow(TypeError)
  await expect(saveBackup(member, '')).rejects.toThrow(RangeError)
  await expect(saveBackup(member, join(directory, 'missing/file'))).rejects.toThrow('ENOENT')
})
