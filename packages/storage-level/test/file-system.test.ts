import { mkdtemp, open, rename, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { beforeEach, expect, test, vi } from 'vitest'
import { type FileSystem, fileSystemAt } from '../src/file-system.ts'
import { RocksDbEngine } from '../src/rocksdb-engine.ts'
import { RocksDbStandIn } from './rocksdb-stand-in.ts'

vi.mock('node:fs/promises', { spy: true })
vi.mock('node:timers/promises', () => ({ setImmediate: vi.fn(), setTimeout: vi.fn() }))

let location = ''
let files: FileSystem
beforeEach(async () => {
  vi.resetAllMocks()
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  files = fileSystemAt(location)
  return () => rm(location, { recursive: true })
})

const systemError = (code: string): Error => Object.assign(new Error(code), { code })
const lastOpened = () => vi.mocked(open).mock.settledResults.at(-1)!.value
const waitedMs = (): number => vi.mocked(setTimeout).mock.calls.reduce((sum, [ms]) => sum + ms!, 0)

test('a new file is accessible only to its owner, and can be closed', async (context) => {
  context.skip(process.platform === 'win32', 'Windows has no permission bits')
  const file = await files.create('a')
  await file.close()
  expect(lastOpened().fd).toBe(-1)
  expect((await stat(join(location, 'a'))).mode & 0o777).toBe(0o600)
})

test('syncing a file or the directory reaches the operating system', async () => {
  const file = await files.create('a')
  await file.close()
  await expect(file.sync()).rejects.toThrow('fd')
  await expect(fileSystemAt(join(location, 'missing')).sync()).rejects.toThrow('ENOENT')
})

test("the placeholder for RocksDB's OPTIONS file is synced", async () => {
  await writeFile(join(location, 'CURRENT'), '')
  await new RocksDbEngine(new RocksDbStandIn(), location, 1 << 20).open()
  expect(vi.mocked(writeFile).mock.lastCall?.[2]).toEqual({ flush: true })
})

test('a read continues after partial results, and is short only at the end of the file', async () => {
  await writeFile(join(location, 'a'), '0123456789')
  const file = (await files.open('a'))!
  const handle = lastOpened()
  const read = handle.read.bind(handle)
  handle.read = (bytes: Buffer, at: number, length: number, position: number) =>
    read(bytes, at, Math.min(length, 2), position)
  expect(String(await file.read(1, 5))).toBe('12345')
  expect(String(await file.read(7, 5))).toBe('789')
  await file.close()
  expect(handle.fd).toBe(-1)
})

test('a missing file or directory is not an error', async () => {
  await files.remove('a')
  expect([await files.open('a'), await files.size('a')]).toEqual([null, null])
  expect(await fileSystemAt(join(location, 'missing')).space()).toBeNull()
})

test.each(['EMFILE', 'ENFILE'])(
  'opening a file is retried for ten seconds after %s',
  async (code) => {
    vi.mocked(open).mockRejectedValue(systemError(code))
    await expect(files.create('a')).rejects.toMatchObject({ code })
    expect(waitedMs()).toBe(10_000)
  },
)

test('opening a file is not retried after other errors', async () => {
  vi.mocked(open).mockRejectedValueOnce(systemError('EACCES'))
  await expect(files.open('a')).rejects.toMatchObject({ code: 'EACCES' })
})

test('a rename and a deletion wait for a file that is busy on Windows', async () => {
  await writeFile(join(location, 'a'), '')
  using _ = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  for (const call of [rename, rm]) vi.mocked(call).mockRejectedValueOnce(systemError('EBUSY'))
  await files.rename('a', 'b')
  await files.remove('b')
  expect(await files.list()).toEqual([])
})
