/** Writes many times the retained data to LevelDB, with a sixteenth of the usual memtable. */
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
const RETAINED_MIB = 16
const SCALED: Setup = { writeBufferBytes: MIB }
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
async function write(
  storage: Storage,
  totalMib: number,
  retainedMib = RETAINED_MIB,
): Promise<number> {
  const { lastIndex } = await storage.load()
  let peak = 0
  for (let index = lastIndex + 1; index <= lastIndex + totalMib * ENTRIES_PER_MIB; index++) {
    const entry = { index, term: 1, type: 'command', data: INCOMPRESSIBLE } as const
    await storage.append({ reset: null, entries: [entry], hardState: null })
    if (index % ENTRIES_PER_MIB !== 0) continue
    peak = Math.max(peak, usedMib())
    const compacted = index - retainedMib * ENTRIES_PER_MIB
    if (compacted > 0) await storage.compact({ index: compacted, term: 1 })
  }
  return peak
}

test('the size of a directory is bounded by its live data', async () => {
  await using storage = new LevelStorage(opener(location, SCALED))
  expect(await write(storage, 20 * RETAINED_MIB)).toBeLessThan(RETAINED_MIB + 64)
})

test('the size of a shared directory is bounded if one group is busy', async () => {
  await using disk = openShared(SCALED)
  await using busy = disk.group('busy')
  expect(await write(busy, 10 * RETAINED_MIB)).toBeLessThan(RETAINED_MIB + 64)
})

test('the space of small deleted groups is freed', async () => {
  await using disk = openShared(SCALED)
  for (let group = 0; group < 80; group++) {
    await using storage = disk.group(String(group))
    await write(storage, 1)
    if (group >= RETAINED_MIB) await disk.delete(String(group - RETAINED_MIB))
  }
  await eventually(() => expect(usedMib()).toBeLessThan(2 * RETAINED_MIB))
})

test('a directory of an older release shrinks without any write', async () => {
  const older = new LevelStorage(opener(location, olderRelease(MIB)))
  await write(older, 80, 40).finally(() => older.close())
  await using storage = new LevelStorage(opener(location, SCALED))
  await storage.load()
  await eventually(() => expect(usedMib()).toBeLessThan(52))
})

test('a shared directory of an older release shrinks, although its group is not opened', async () => {
  {
    await using older = openShared(olderRelease(MIB))
    await using storage = older.group('idle')
    await write(storage, 80, 40)
  }
  await using disk = openShared(SCALED)
  await disk.list()
  await eventually(() => expect(usedMib()).toBeLessThan(52))
})
