/** Tests how a directory is classified and opened. */
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { type DirectoryOptions, openDirectory } from '../src/directory.ts'
import { MemoryDisk } from './memory-disk.ts'

let location = ''
let disk: MemoryDisk
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  disk = new MemoryDisk()
  return () => rm(location, { recursive: true })
})

function open(options: Partial<DirectoryOptions> = {}) {
  const { engine, fileSystem } = disk
  const defaults = { fsync: false, createIfMissing: true, createEngine: () => engine, fileSystem }
  return openDirectory(location, { ...defaults, ...options })
}

async function createFiles(...names: string[]): Promise<void> {
  for (const name of names) await writeFile(join(location, name), '')
}

const failure = (code: string, text: string) => ({
  code,
  location,
  message: expect.stringContaining(text),
})

describe('file names', () => {
  test.each([
    'app-000003.log',
    'CURRENT.bak',
    'my-IDENTITY',
    'IDENTITY.bak',
    'old-snapshot-1.data',
    'snapshot-1.data.bak',
  ])('%s is a foreign file, although it contains the name of a data file', async (name) => {
    await createFiles(name)
    await expect(open()).rejects.toMatchObject(failure('NOT_A_STORAGE', `storage: ${name}`))
    expect([await readdir(location), disk.calls]).toEqual([[name], []])
  })

  test.each([
    'rocksdb.lock',
    'IDENTITY',
    'OPTIONS-000007',
    'OPTIONS-000007.dbtmp',
    'LOG.old.1700000000',
    '000012.blob',
  ])('%s identifies a RocksDB database', async (name) => {
    await createFiles('LOCK', name)
    await expect(open()).rejects.toMatchObject(
      failure('NOT_A_STORAGE', 'a RocksDB database, and was not changed; open it with the'),
    )
    await open({ engineName: 'RocksDB' })
  })

  test('RocksDB rejects the files of LevelDB', async () => {
    await createFiles('LOCK')
    await expect(open({ engineName: 'RocksDB' })).rejects.toThrow(
      'open it without the rocksdb option',
    )
  })

  test.each([
    'MANIFEST-000002',
    'MANIFEST-000010',
    'MANIFEST-000011',
    '000003.log',
    '000003.ldb',
    '000003.sst',
    'snapshot-12-34.tmp',
  ])('%s without CURRENT is corruption', async (name) => {
    await createFiles('LOCK', name)
    await expect(open()).rejects.toMatchObject(failure('CORRUPT', 'CURRENT is missing'))
    expect(disk.calls).toEqual([])
  })

  test('the files that precede CURRENT do not prevent initialization', async () => {
    await createFiles('LOCK', 'LOG', 'LOG.old', 'MANIFEST-000001', '000001.dbtmp')
    await expect(open({ createIfMissing: false })).rejects.toThrow('all its data is missing')
    expect(disk.calls).toEqual([])
    await open()
    expect(disk.table.rows()).toHaveLength(2)
  })

  test.each(['000004.log', '000004.ldb', '000004.sst'])(
    'an empty database is not initialized if %s has data',
    async (name) => {
      await createFiles('CURRENT', '000003.log')
      await writeFile(join(location, name), 'data')
      await expect(open()).rejects.toMatchObject(failure('CORRUPT', 'all its data is missing'))
      expect([disk.table.rows(), disk.calls.at(-1)]).toEqual([[], 'close'])
    },
  )
})

describe('the format', () => {
  test.each([true, false])(
    'of the other kind of directory is rejected (shared: %s)',
    async (isShared) => {
      await open({ isShared })
      const text = isShared
        ? 'contains the data of many groups; open it with sharedLevelStorage'
        : 'contains the data of one node; open it with levelStorage'
      await expect(open({ isShared: !isShared })).rejects.toMatchObject(
        failure('NOT_A_STORAGE', text),
      )
    },
  )

  test('is not added to a database with other keys', async () => {
    disk.table.set(Uint8Array.of(0xfe), Uint8Array.of(1))
    await expect(open()).rejects.toMatchObject(failure('NOT_A_STORAGE', 'another application'))
    expect(disk.table.rows()).toHaveLength(1)
  })
})

describe('an error of the engine', () => {
  const engineError = (code: string) => Object.assign(new Error('details'), { code })

  test.each([
    ['LEVEL_LOCKED', 'LOCKED'],
    ['LEVEL_CORRUPTION', 'CORRUPT'],
    ['LEVEL_IO_ERROR', 'IO_FAILED'],
  ])('with the code %s is reported as %s', async (engineCode, code) => {
    const cause = engineError(engineCode)
    for (const error of [cause, new Error('failed to open', { cause })]) {
      disk.failNext('open', error)
      await expect(open()).rejects.toMatchObject({ code, cause, location })
    }
  })

  test.each(['LEVEL_LOCKED', 'LEVEL_CORRUPTION'])(
    '%s deletes no file on a full disk',
    async (code) => {
      disk.files.set('snapshot-1.tmp', Buffer.of())
      disk.setFreeBytes(0)
      disk.failNext('open', engineError(code))
      await expect(open()).rejects.toMatchObject({ cause: { code } })
      expect(disk.fileNames).toEqual(['snapshot-1.tmp'])
    },
  )

  test.each([true, false])(
    'on a nearly full disk is avoided by deleting temporary files (first attempt fails: %s)',
    async (fails) => {
      disk.files.set('snapshot-1.tmp', Buffer.of())
      disk.setFreeBytes(0)
      if (fails) disk.failNext('open')
      await open()
      expect(disk.fileNames).toEqual([])
    },
  )

  test('that reports an exceeded quota deletes temporary files, although the disk has space', async () => {
    disk.files.set('snapshot-1.tmp', Buffer.of())
    disk.setFreeBytes(2 ** 30)
    disk.failNext('open', new Error('IO error: 000005.ldb: Disk quota exceeded'))
    await open()
    expect(disk.fileNames).toEqual([])
  })

  test('while closing does not replace the error that caused it', async () => {
    disk.failNext('write without sync', new Error('no space left'))
    disk.failNext('close')
    await expect(open()).rejects.toThrow('no space left')
  })
})
