import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import { entries, writeSnapshot } from './memory-disk.ts'

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

test('the size on disk includes the log and the snapshot file', async () => {
  await using storage = levelStorage({ location, fsync: false })
  await storage.load()
  await storage.append(entries(1, 2, { bytes: 100_000 }))
  await writeSnapshot(storage, 300_000)
  expect(storage.bytesOnDisk?.()).toBeCloseTo(400_000, -4)
  expect(storage.freeBytes?.()).toBeGreaterThan(0)
})

test('a shared directory has a size on disk, and its groups have none', async () => {
  await using disk = sharedLevelStorage({ location, fsync: false })
  await using storage = disk.group('a')
  await storage.load()
  await storage.append(entries(1, 2, { bytes: 100_000 }))
  expect(disk.catalog?.bytesOnDisk?.()).toBeCloseTo(100_000, -4)
  expect(storage.bytesOnDisk?.()).toBeUndefined()
  expect(storage.freeBytes?.()).toBeUndefined()
})
