/** Writes several times the retained data to LevelDB, with a quarter of the usual memtable. */
import { createCipheriv } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Storage } from '@coracle/raft-core'
import { eventually, smallVolume } from '@coracle/tooling-test-support'
import { beforeEach, expect, test } from 'vitest'
import { LevelStorage } from '../src/level-storage.ts'
import { sharedStorage } from '../src/shared/shared-storage.ts'
import { olderRelease, opener, type Setup } from './small-buffer.ts'

const MIB = 1 << 20
const ENTRIES_PER_MIB = 16
/** More than LevelDB's levels 1 and 2 hold, so that tables reach a level which the tombstones do not. */
const RETAINED_MIB = 128
const SCALED: Setup = { writeBufferBytes: 4 * MIB }
const INCOMPRESSIBLE = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(MIB / ENTRIES_PER_MIB),
)

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

const usedMib = (): number => (2 ** 40 - smallVolume(location, 2 ** 40).space().bavail) / MIB
const openShared = (setup: Setup) => sharedStorage(opener(location, { ...setup, isShared: true }))

/** Appends and compacts without a pause. Returns the largest size of the directory. */
async function write(storage: Storage, totalMib: number): Promise<number> {
  const { lastIndex } = await storage.load()
  let peak = 0
  for (let index = lastIndex + 1; index <= lastIndex + totalMib * ENTRIES_PER_MIB; index++) {
    const entry = { index, term: 1, type: 'command', data: INCOMPRESSIBLE } as const
    await storage.append({ reset: null, entries: [entry], hardState: null })
    if (index % ENTRIES_PER_MIB !== 0) continue
    peak = Math.max(peak, usedMib())
    const compacted = index - RETAINED_MIB * ENTRIES_PER_MIB
    if (compacted > 0) await storage.compact({ index: compacted, term: 1 })
  }
  return peak
}

/** Leaves 32 MiB of tables whose entries are all compacted. */
async function bloat(storage: Storage, directory: { defragment(): Promise<void> }): Promise<void> {
  await write(storage, 32)
  // Move the tables out of level 0, which a restart would merge with the tombstones.
  await directory.defragment()
  await storage.compact({ index: 32 * ENTRIES_PER_MIB, term: 1 })
  // A reset to an earlier index waits until the entries are deleted.
  await storage.append({
    reset: { index: 32 * ENTRIES_PER_MIB - 1, term: 1 },
    entries: [],
    hardState: null,
  })
}

test('the size of a directory is bounded by its live data', { timeout: 300_000 }, async () => {
  await using storage = new LevelStorage(opener(location, SCALED))
  expect(await write(storage, 4 * RETAINED_MIB)).toBeLessThan(RETAINED_MIB + 192)
})

test("a group's compacted entries are freed", async () => {
  await using disk = openShared(SCALED)
  await using storage = disk.group('busy')
  await bloat(storage, disk)
  await eventually(() => expect(usedMib()).toBeLessThan(16))
})

test('the space of small deleted groups is freed', async () => {
  await using disk = openShared(SCALED)
  const names = Array.from({ length: 48 }, (_, number) => String(number))
  for (const name of names) {
    await using storage = disk.group(name)
    await write(storage, 1)
  }
  for (const name of names) await disk.delete(name)
  await eventually(() => expect(usedMib()).toBeLessThan(24))
})

test('a directory of an older release shrinks without any write', async () => {
  const older = new LevelStorage(opener(location, olderRelease(4 * MIB)))
  await bloat(older, older).finally(() => older.close())
  await using storage = new LevelStorage(opener(location, SCALED))
  await storage.load()
  await eventually(() => expect(usedMib()).toBeLessThan(12))
})

test('a shared directory of an older release shrinks, although its group is not opened', async () => {
  {
    await using older = openShared(olderRelease(4 * MIB))
    await using storage = older.group('idle')
    await bloat(storage, older)
  }
  await using disk = openShared(SCALED)
  await disk.list()
  await eventually(() => expect(usedMib()).toBeLessThan(12))
})
