/** Fails each call to the engine and the file system, and then opens the storage again. */
import type { Storage, StorageError } from '@coracle/raft-core'
import { INCOMPLETE_COPY } from '@coracle/raft-core/internal'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { failEachStep, type Fault, type Steps } from '@coracle/tooling-vitest/fail-each-step'
import { describe, expect, test } from 'vitest'
import { CHUNK_KEYS, dataKeys, entryKeys } from '../src/keys.ts'
import {
  entries,
  idle,
  MemoryDisk,
  type OpenOptions,
  readSnapshot,
  writeSnapshot,
} from './memory-disk.ts'

type Work = (storage: Storage) => Promise<unknown> | undefined

/** Each function opens a storage, calls `work`, waits for the background work, and closes the storage. */
const SESSIONS = {
  async separate(disk: MemoryDisk, work: Work, options?: OpenOptions) {
    await using storage = await disk.load(options)
    await work(storage)
    await idle()
  },
  async shared(disk: MemoryDisk, work: Work, options?: OpenOptions) {
    await using directory = disk.shared(options)
    await using storage = directory.group('a')
    await storage.load()
    await work(storage)
    await idle()
  },
}

const MAX_INLINE_BYTES = new MemoryDisk().fileSystem.maxInlineBytes

export function testEachStep(fault: Fault): void {
  async function onEachStep(trial: (disk: MemoryDisk, steps: Steps) => Promise<void>) {
    using _ = captureWarnings(/injected/)
    await failEachStep(fault, (steps) => trial(new MemoryDisk(steps), steps))
  }

  describe.each(Object.entries(SESSIONS))('in a %s directory', (_, session) => {
    test('the first start and a restart lose no acknowledged entry', () =>
      onEachStep(async (disk, steps) => {
        let acknowledged = 0
        const appendNext: Work = async (storage) => {
          await storage.append(entries(acknowledged + 1, acknowledged + 2))
          acknowledged += 1
        }
        await steps.run(() => session(disk, appendNext).then(() => session(disk, appendNext)))
        await session(disk, async (storage) => {
          await appendNext(storage)
          const log = await storage.entries(1, acknowledged + 1, { maxBytes: Infinity })
          expect(log).toHaveLength(acknowledged)
        })
      }))

    test('only the acknowledged snapshot or the next one is left', () =>
      onEachStep(async (disk, steps) => {
        const disposable = 300
        const sizes = [100, disposable, 5, 200]
        await session(disk, (storage) => writeSnapshot(storage, sizes[0]!))
        await steps.run(() =>
          session(disk, async (storage) => {
            for (const bytes of sizes.slice(1)) {
              await writeSnapshot(storage, bytes, bytes === disposable)
              sizes.shift()
            }
          }),
        )
        await session(disk, async (storage) => {
          const bytes = await readSnapshot(storage)
          expect(bytes).toBeOneOf(sizes.slice(0, 2))
          expect(disk.fileNames).toHaveLength(bytes > MAX_INLINE_BYTES ? 1 : 0)
        })
      }))
  })

  test('a snapshot is rejected with IO_FAILED', () =>
    onEachStep(async (disk, steps) => {
      await using storage = await disk.load()
      let code: unknown
      await steps.run(() =>
        writeSnapshot(storage, 100).catch((error: StorageError) => (code = error.code)),
      )
      expect(code).toBe(steps.failure === null ? undefined : 'IO_FAILED')
    }))

  test('a restart deletes the records of compacted entries and unfinished snapshots', () =>
    onEachStep(async (disk, steps) => {
      const storage = await disk.load()
      for (const index of [1, 2, 3]) await storage.append(entries(index, index + 1))
      await steps.run(async () => {
        await using _ = storage
        await writeSnapshot(storage, 5)
        await storage.compact({ index: 2, term: 1 })
        await idle()
      })
      await SESSIONS.separate(disk, idle)
      const { compacted, snapshot } = await disk.stored()
      expect(disk.table.numbers(entryKeys(0, 4))).toEqual([1, 2, 3].slice(compacted.index))
      expect(disk.table.rows(CHUNK_KEYS)).toHaveLength(snapshot === null ? 0 : 1)
    }))

  test.each([
    ['a group is deleted atomically, and its name is blocked', 1, { code: 'REMOVED' }],
    [
      'an incomplete import is deleted atomically, and its name is free',
      INCOMPLETE_COPY,
      { lastIndex: 0 },
    ],
  ])('%s', (_, commitIndex, outcome) =>
    onEachStep(async (disk, steps) => {
      await SESSIONS.shared(disk, async (storage) => {
        await storage.append({
          ...entries(1, 2),
          hardState: { term: 1, votedFor: null, commitIndex },
        })
        await writeSnapshot(storage, 100)
      })
      const content = () => [...disk.table.rows(dataKeys(0)), ...disk.fileNames]
      const before = content()
      const isDone = await steps.run(async () => {
        await using directory = disk.shared()
        await directory.delete('a')
      })
      await using directory = disk.shared()
      const isListed = (await directory.list()).includes('a')
      await idle()
      expect(content()).toEqual(isListed && !isDone ? before : [])
      await directory.delete('a')
      await using storage = directory.group('a')
      expect(await storage.load().catch((error: unknown) => error)).toMatchObject(outcome)
    }),
  )
}
