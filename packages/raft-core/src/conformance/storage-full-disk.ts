import type { Storage } from '../contracts/storage.ts'
import { isDiskFull } from '../storage/disk-space.ts'
import { check, checkEqual, rejection, seededBytes } from './check.ts'
import type { Bench, BenchTest } from './storage-bench.ts'
import { batchOf, chunksOf } from './storage-model.ts'
import { checkSnapshot, metaAt } from './storage-snapshots.ts'

const BLOCK_BYTES = 1 << 20
const DISK_BLOCKS = 128
/** A snapshot of this size fits, and leaves half of the disk for the log. */
const FITTING_BLOCKS = 40

export const SMALL_DISK_BYTES: number = DISK_BLOCKS * BLOCK_BYTES

/** Tests for a disk of `SMALL_DISK_BYTES`. */
export function fullDiskTests(test: BenchTest, { canCrash }: { readonly canCrash: boolean }): void {
  for (const isDisposable of [true, false]) {
    const snapshot = isDisposable ? 'a disposable snapshot' : 'a snapshot'
    test(`${snapshot} that does not fit is rejected, frees its space, and does not stop the log`, async (bench) => {
      const old = seededBytes(bench.scale(BLOCK_BYTES), 1)
      let lastIndex = 0
      await bench.session(async (storage) => {
        await storage.writeSnapshot(metaAt(1), chunksOf(old, 50_000))
        async function* withAppends(): AsyncGenerator<Uint8Array> {
          for await (const chunk of blocks(bench, DISK_BLOCKS)) {
            yield chunk
            await append(storage, ++lastIndex, chunk.subarray(0, bench.scale(10_000)))
          }
        }
        const writing = storage.writeSnapshot(metaAt(2), withAppends(), { isDisposable })
        const error = await rejection(writing, 'a snapshot that is as large as the disk')
        check(isDiskFull(error), `expected the code ENOSPC or EDQUOT, but got ${String(error)}`)
        await storage.dropUnfinished()
        await checkSnapshot(storage, 1, old)
        await storage.writeSnapshot(metaAt(3), blocks(bench, FITTING_BLOCKS), { isDisposable })
      })
      await bench.session(async (_, stored) => {
        checkEqual(stored.lastIndex, lastIndex, 'the last index')
        // The disk of a quick run is so small that a restart may discard a disposable snapshot.
        if (isDisposable && bench.isQuick) return
        checkEqual(stored.snapshot, metaAt(3), 'the stored snapshot')
      })
    })
  }

  test('a replaced snapshot frees its space once its readers are closed', async (bench) => {
    await bench.session(async (storage) => {
      for (let index = 1; index <= 4; index++) {
        await storage.writeSnapshot(metaAt(index), blocks(bench, FITTING_BLOCKS), {
          isDisposable: true,
        })
        const unread = await storage.readSnapshot()
        await storage.writeSnapshot(metaAt(0), blocks(bench, 0))
        await unread?.chunks[Symbol.asyncIterator]().return?.()
      }
    })
  })

  if (!canCrash) return
  for (const [leftover, leave] of Object.entries(LEFTOVERS))
    test(`${leftover} does not prevent a restart after the log has filled the disk`, async (bench) => {
      const storage = await bench.open()
      await storage.load()
      const reader = await leave(bench, storage)
      const acknowledged = await fillWithLog(bench, storage)
      await bench.crash()
      await bench.session(async (reopened, { lastIndex }) => {
        check(lastIndex >= acknowledged, 'the log has every acknowledged entry')
        await reopened.writeSnapshot(metaAt(0), blocks(bench, 0))
        await append(reopened, lastIndex + 1, seededBytes(bench.scale(BLOCK_BYTES), 3))
      })
      // The reader was reachable until now, so the garbage collector has not released it.
      await reader?.return?.()
    })
}

/** Each function leaves data that a restart does not need, and returns the reader that holds it, if any. */
const LEFTOVERS: Record<
  string,
  (bench: Bench, storage: Storage) => Promise<AsyncIterator<Uint8Array> | void>
> = {
  async 'a partial snapshot'(bench, storage) {
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield* blocks(bench, FITTING_BLOCKS)
      throw new Error('the stream broke')
    }
    await rejection(storage.writeSnapshot(metaAt(1), broken()), 'an interrupted snapshot write')
  },
  async 'a replaced snapshot with a reader'(bench, storage) {
    await storage.writeSnapshot(metaAt(1), blocks(bench, FITTING_BLOCKS))
    const held = await storage.readSnapshot()
    await storage.writeSnapshot(metaAt(2), blocks(bench, 0))
    return held?.chunks[Symbol.asyncIterator]()
  },
  'a disposable snapshot': (bench, storage) =>
    storage.writeSnapshot(metaAt(1), blocks(bench, FITTING_BLOCKS), { isDisposable: true }),
}

/** Appends until the storage rejects, and returns the last acknowledged index. */
async function fillWithLog(bench: Bench, storage: Storage): Promise<number> {
  let lastIndex = 0
  async function fill(): Promise<void> {
    for await (const data of blocks(bench, 2 * DISK_BLOCKS)) {
      await append(storage, lastIndex + 1, data)
      lastIndex += 1
    }
  }
  await rejection(fill(), 'a log that is larger than the disk')
  return lastIndex
}

async function append(storage: Storage, index: number, data: Uint8Array): Promise<void> {
  await storage.append(batchOf({ entries: [{ index, term: 2, type: 'command', data }] }))
}

/** The repeated block is too large for the compression of usual storage engines. */
async function* blocks(bench: Bench, count: number): AsyncGenerator<Uint8Array> {
  const block = seededBytes(count === 0 ? 0 : bench.scale(BLOCK_BYTES), 2)
  for (let written = 0; written < count; written++) yield block
}
