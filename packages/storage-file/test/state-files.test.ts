import { existsSync } from 'node:fs'
import { mkdtemp, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { StateFiles } from '@coracle/raft-core'
import { stateFilesConformance } from '@coracle/raft-core/conformance'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { fileStateFiles } from '../src/index.ts'
import { copyLiveDirectory } from './copy-live-directory.ts'
import { testDirectory } from './support.ts'

/** A state directory, plus the instances abandoned by simulated crashes. */
interface Disk {
  readonly root: string
  location: string
  crashes: number
  open: StateFiles | null
  readonly dead: StateFiles[]
}

describe.each(scaled([true], [true, false]))('with fsync %s', (fsync) => {
  stateFilesConformance<Disk>({
    test,
    async createDisk() {
      const root = await mkdtemp(join(tmpdir(), 'state-files-'))
      return { root, location: join(root, '0'), crashes: 0, open: null, dead: [] }
    },
    open(disk) {
      const files = fileStateFiles({ location: disk.location, fsync })
      disk.open = files
      return files
    },
    crash(disk) {
      const left = join(disk.root, `${++disk.crashes}`)
      if (existsSync(disk.location)) copyLiveDirectory(disk.location, left)
      if (disk.open !== null) disk.dead.push(disk.open)
      disk.location = left
    },
    async removeDisk(disk) {
      for (const files of disk.dead) await files[Symbol.asyncDispose]()
      await rm(disk.root, { recursive: true, force: true, maxRetries: 5 })
    },
  })
})

const directory = testDirectory()

async function* chunks(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text)
}

test('locks the directory for exclusive use', async () => {
  await using first = fileStateFiles({ location: directory.data })
  await first.names()
  await using second = fileStateFiles({ location: directory.data })
  await expect(second.names()).rejects.toMatchObject({ code: 'LOCKED' })
  await first[Symbol.asyncDispose]()
  await using third = fileStateFiles({ location: directory.data })
  expect(await third.names()).toEqual([])
})

test('ignores unrelated files and deletes leftover temporary files', async () => {
  {
    await using files = fileStateFiles({ location: directory.data })
    await files.write('a', chunks('one'))
  }
  for (const name of ['b.new', 'README.txt']) await writeFile(join(directory.data, name), 'two')
  await using files = fileStateFiles({ location: directory.data })
  expect(await files.names()).toEqual(['a'])
  expect(await readdir(directory.data)).toEqual(expect.arrayContaining(['a', 'README.txt']))
  expect(existsSync(join(directory.data, 'b.new'))).toBe(false)
})

test('throws instead of returning partial data if an open file is truncated', async () => {
  await using files = fileStateFiles({ location: directory.data })
  await files.write('a', chunks('one two three'))
  expect(files.readNow('a', 0, 3)).toHaveLength(3)
  await truncate(join(directory.data, 'a'), 5)
  const message = expect.stringContaining('the file was truncated')
  expect(() => files.readNow('a', 0, 13)).toThrow(expect.objectContaining({ message }))
})

test('file system errors include the directory path', async () => {
  await writeFile(directory.data, '')
  await using files = fileStateFiles({ location: directory.data })
  await expect(files.names()).rejects.toMatchObject({
    code: 'IO_FAILED',
    location: directory.data,
  })
})

test('rejects the directory of a LevelDB log, which could not be opened again', async () => {
  await writeFile(join(directory.root, 'CURRENT'), 'MANIFEST-000002\n')
  await using files = fileStateFiles({ location: directory.root })
  await expect(files.names()).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  expect(await readdir(directory.root)).toEqual(['CURRENT'])
})

test('closed files cannot change a directory that they no longer lock', async () => {
  const closed = fileStateFiles({ location: directory.data })
  await closed.write('a', chunks('one'))
  await closed[Symbol.asyncDispose]()
  await expect(closed.remove('a')).rejects.toMatchObject({ code: 'STOPPED' })
  await expect(closed.write('b', chunks('two'))).rejects.toMatchObject({ code: 'STOPPED' })
  await using files = fileStateFiles({ location: directory.data })
  expect(await files.names()).toEqual(['a'])
})
