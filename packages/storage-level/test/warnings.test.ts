import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { CompactionSpace } from '../src/compaction-space.ts'
import { fileSystemAt } from '../src/file-system.ts'
import { levelStorage } from '../src/index.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { directoryOpener } from '../src/options.ts'
import { entries, writeSnapshot } from './memory-disk.ts'
import { opener } from './small-buffer.ts'

let location: string
let codes: unknown[]
const onWarning = (_: string, code?: string): void => void codes.push(code)
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'coracle-warnings-'))
  codes = []
})
afterEach(() => rm(location, { recursive: true }))

test('onWarning must be a function', () => {
  expect(() => levelStorage({ location, onWarning: 1 as never })).toThrow('onWarning')
})

test('an open directory reports to onWarning, which may throw', async () => {
  using emitted = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const failing = (message: string, code?: string): never => {
    onWarning(message, code)
    throw new Error('a bug in the logger')
  }
  const database = await directoryOpener('levelStorage', { location, onWarning: failing }, false)()
  await using storage = new LevelStorage(async () => database)
  await storage.load()
  database.warn('no space', 'DISK_FULL')
  expect([codes, emitted.mock.calls.flat().at(-1)]).toEqual([['DISK_FULL'], 'CALLBACK_FAILED'])
})

test.runIf(process.platform === 'linux')('a weak lock is reported', async () => {
  const fileSystem = {
    ...fileSystemAt(location),
    lock: fileSystemAt(join(location, 'missing')).lock!,
  }
  await using storage = new LevelStorage(opener(location, { fileSystem, warn: onWarning }))
  await storage.load()
  expect(codes).toEqual(['WEAK_LOCK'])
})

test('a snapshot file that cannot be deleted is reported', async () => {
  const real = fileSystemAt(location)
  const remove = (name: string): Promise<void> =>
    name.startsWith('snapshot') ? Promise.reject(new Error('busy')) : real.remove(name)
  const fileSystem = { ...real, maxInlineBytes: 0, remove }
  await using storage = new LevelStorage(opener(location, { fileSystem, warn: onWarning }))
  await storage.load()
  await writeSnapshot(storage, 100)
  await writeSnapshot(storage, 200)
  await expect.poll(() => codes).toContain('CLEANUP_FAILED')
})

test('a compaction that does not fit is reported', async () => {
  const full = Object.assign(new Error('no space'), { code: 'ENOSPC' })
  using _ = vi.spyOn(CompactionSpace.prototype, 'checkStep').mockRejectedValue(full)
  await using storage = new LevelStorage(opener(location, { warn: onWarning }))
  await storage.load()
  for (let index = 1; index < 1_000 && codes.length === 0; index++) {
    const [entry] = entries(index, index + 1).entries
    const data = crypto.getRandomValues(new Uint8Array(32 << 10))
    await storage.append({ reset: null, hardState: null, entries: [{ ...entry!, data }] })
    if (index % 10 === 0) await storage.compact(entry!)
  }
  expect(codes).toEqual(['DISK_FULL'])
})
