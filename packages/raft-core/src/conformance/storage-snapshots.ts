import type { Storage } from '../contracts/storage.ts'
import { bootstrapMembership, type SnapshotMeta } from '../types.ts'
import { check, checkEqual, checkRejects, collect, rejection, seededBytes } from './check.ts'
import { MEMBERSHIP } from './samples.ts'
import type { BenchTest } from './storage-bench.ts'
import { batchOf, checkAgainst, chunksOf, entriesOf, StorageModel } from './storage-model.ts'

const BYTES = seededBytes(200_003, 1)

/** Tests for `writeSnapshot` and `readSnapshot`. */
export function snapshotTests(test: BenchTest, areas: { readonly damage: boolean }): void {
  writeTests(test)
  concurrencyTests(test)
  if (areas.damage) corruptionTests(test)
}

export function metaAt(index: number): SnapshotMeta {
  return {
    position: { index, term: 2 },
    membership: structuredClone(MEMBERSHIP),
    membershipIndex: Math.floor(index / 2),
  }
}

export async function checkSnapshot(
  storage: Storage,
  index: number,
  bytes: Uint8Array,
): Promise<void> {
  const snapshot = await storage.readSnapshot()
  check(snapshot !== null, 'there is a snapshot')
  checkEqual(snapshot.meta, metaAt(index), 'the snapshot metadata')
  checkEqual(await collect(snapshot.chunks), bytes, 'the snapshot’s bytes')
  checkEqual(snapshot.bytes, bytes.byteLength, 'the snapshot size')
}

function writeTests(test: BenchTest): void {
  test('stores a snapshot unchanged for any chunk size', async (bench) => {
    for (const chunkBytes of [1, 7, 4_096, 65_537, BYTES.byteLength]) {
      const bytes = chunkBytes < 10 ? BYTES.slice(0, 1_000) : BYTES
      await bench.session(async (storage) => {
        await storage.writeSnapshot(metaAt(chunkBytes), chunksOf(bytes, chunkBytes))
        await checkSnapshot(storage, chunkBytes, bytes)
      })
      await bench.session(async (storage, stored) => {
        checkEqual(stored.snapshot, metaAt(chunkBytes), 'the stored snapshot')
        await checkSnapshot(storage, chunkBytes, bytes)
      })
    }
  })

  test('stores an empty snapshot and a large single-chunk snapshot unchanged', async (bench) => {
    const large = seededBytes(bench.scale(8 << 20), 2)
    await bench.session(async (storage) => {
      await storage.writeSnapshot(metaAt(1), chunksOf(large, large.byteLength))
      await checkSnapshot(storage, 1, large)
      await storage.writeSnapshot(metaAt(2), chunksOf(large, 0x7fff_ffff))
    })
    await bench.session(async (storage) => {
      await checkSnapshot(storage, 2, large)
      await storage.writeSnapshot(metaAt(3), chunksOf(new Uint8Array(), 1))
    })
    await bench.session((storage) => checkSnapshot(storage, 3, new Uint8Array()))
  })

  test('stores a disposable snapshot like any other if there is space', async (bench) => {
    const bytes = seededBytes(1 << 20, 3)
    await bench.session((storage) =>
      storage.writeSnapshot(metaAt(1), chunksOf(bytes, 50_000), { isDisposable: true }),
    )
    await bench.session((storage) => checkSnapshot(storage, 1, bytes))
  })

  test('preserves empty member lists in snapshot metadata', async (bench) => {
    const meta = { ...metaAt(1), membership: bootstrapMembership([{ id: 'a', address: '' }]) }
    await bench.session((storage) => storage.writeSnapshot(meta, chunksOf(BYTES, 50_000)))
    await bench.session(async (storage, { snapshot }) => {
      checkEqual(snapshot, meta, 'the loaded metadata')
      checkEqual((await storage.readSnapshot())?.meta, meta, 'the metadata from readSnapshot')
    })
  })

  test('empty chunks are ignored', async (bench) => {
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array()
      yield new Uint8Array([1, 2])
      yield new Uint8Array()
      yield new Uint8Array([3])
    }
    await bench.session((storage) => storage.writeSnapshot(metaAt(1), chunks()))
    await bench.session((storage) => checkSnapshot(storage, 1, new Uint8Array([1, 2, 3])))
  })

  test('a new snapshot replaces the previous one, regardless of size', async (bench) => {
    for (const [index, length] of [
      [1, 100_000],
      [2, 10],
      [3, 200_000],
    ] as const) {
      const bytes = seededBytes(length, index)
      await bench.session((storage) =>
        storage.writeSnapshot(metaAt(index), chunksOf(bytes, 10_000)),
      )
      await bench.session((storage) => checkSnapshot(storage, index, bytes))
    }
  })

  test('writeSnapshot propagates a stream error and keeps the old snapshot', async (bench) => {
    const failure = new Error('the stream broke')
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield* chunksOf(BYTES, 9_999)
      throw failure
    }
    await bench.session(async (storage) => {
      const error = await rejection(storage.writeSnapshot(metaAt(1), broken()), 'a broken stream')
      check(error === failure, `expected the original stream error, but got ${String(error)}`)
      checkEqual(await storage.readSnapshot(), null, 'the snapshot')
      await storage.writeSnapshot(metaAt(2), chunksOf(BYTES, 5_000))
      check((await rejection(storage.writeSnapshot(metaAt(3), broken()), '')) === failure, 'again')
      await checkSnapshot(storage, 2, BYTES)
      await storage.append(batchOf({ entries: entriesOf(1, 3, 1) }))
    })
    await bench.session(async (storage, stored) => {
      checkEqual(stored.lastIndex, 2, 'the last index: the failure was not fatal')
      await checkSnapshot(storage, 2, BYTES)
    })
  })

  test('an interrupted snapshot write can be resumed', async (bench) => {
    for (const cuts of [[1], [0, 100], [70_000, 150_001, 150_002], [200_003]]) {
      await bench.session(async (storage) => {
        let at = 0
        for (const cut of cuts) {
          const part = storage.writeSnapshot(metaAt(1), brokenAt(BYTES.subarray(at, cut)), {
            after: at,
          })
          await rejection(part, 'an interrupted snapshot write')
          at = cut
        }
        const rest = chunksOf(BYTES.subarray(at), 33_333)
        await storage.writeSnapshot(metaAt(at + 1), rest, { after: at })
        await checkSnapshot(storage, at + 1, BYTES)
      })
    }
    await bench.session((storage) => checkSnapshot(storage, 200_004, BYTES))
  })

  test('resuming a snapshot write at the wrong offset fails with a RangeError', async (bench) => {
    await bench.session(async (storage) => {
      const none = storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 999), { after: 1 })
      await checkRejects(none, RangeError, 'resuming without a partial snapshot')
      const part = storage.writeSnapshot(metaAt(1), brokenAt(BYTES.subarray(0, 99_999)))
      await rejection(part, 'an interrupted snapshot write')
      for (const after of [99_998, 100_000]) {
        const wrong = storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 999), { after })
        await checkRejects(wrong, RangeError, `resuming at offset ${after}`)
      }
      checkEqual(await storage.readSnapshot(), null, 'the snapshot')
      const rest = chunksOf(BYTES.subarray(99_999), 999)
      await storage.writeSnapshot(metaAt(1), rest, { after: 99_999 })
      await checkSnapshot(storage, 1, BYTES)
    })
  })

  const interruptWrite = async (storage: Storage): Promise<void> => {
    const part = storage.writeSnapshot(metaAt(1), brokenAt(BYTES.subarray(0, 90_000)))
    await rejection(part, 'an interrupted snapshot write')
  }
  const checkDiscarded = async (storage: Storage): Promise<void> => {
    const late = storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 999), { after: 90_000 })
    await checkRejects(late, RangeError, 'resuming a discarded snapshot')
  }

  test('dropUnfinished() discards a partially written snapshot', async (bench) => {
    await bench.session(async (storage) => {
      await storage.dropUnfinished()
      await interruptWrite(storage)
      await storage.dropUnfinished()
      await checkDiscarded(storage)
    })
  })

  test('starting a new snapshot write discards the partial data of an interrupted write', async (bench) => {
    await bench.session(async (storage) => {
      await interruptWrite(storage)
      await storage.writeSnapshot(metaAt(2), chunksOf(BYTES, 999))
      await checkDiscarded(storage)
      await interruptWrite(storage)
      await rejection(storage.writeSnapshot(metaAt(3), brokenAt(BYTES.subarray(0, 5))), 'another')
      await checkDiscarded(storage)
      await checkSnapshot(storage, 2, BYTES)
    })
  })

  test('reopening the storage discards a partially written snapshot', async (bench) => {
    await bench.session(interruptWrite)
    await bench.session(checkDiscarded)
  })

  test('readSnapshot() reports the snapshot size in bytes', async (bench) => {
    await bench.session(async (storage) => {
      await storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 12_345))
    })
    await bench.session(async (storage) => {
      checkEqual((await storage.readSnapshot())?.bytes, BYTES.byteLength, 'the length')
    })
  })

  test('writing a snapshot does not change the log', async (bench) => {
    const model = new StorageModel()
    model.append(batchOf({ entries: entriesOf(1, 6, 1) }))
    for (const index of [3, 5, 99]) {
      model.snapshot = { meta: metaAt(index), bytes: BYTES }
      await bench.session(async (storage) => {
        if (index === 3) await storage.append(batchOf({ entries: entriesOf(1, 6, 1) }))
        await storage.writeSnapshot(metaAt(index), chunksOf(BYTES, 50_000))
      })
      await bench.session((storage, stored) => checkAgainst(model, storage, stored))
    }
  })

  test('resetting the log does not change the snapshot', async (bench) => {
    await bench.session(async (storage) => {
      await storage.writeSnapshot(metaAt(9), chunksOf(BYTES, 50_000))
      await storage.append(batchOf({ reset: { index: 9, term: 2 } }))
    })
    await bench.session((storage) => checkSnapshot(storage, 9, BYTES))
  })
}

/** Yields these bytes, then fails. */
async function* brokenAt(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield* chunksOf(bytes, 7_001)
  throw new Error('the stream broke')
}

function concurrencyTests(test: BenchTest): void {
  test('an open snapshot stays readable after newer snapshots are stored', async (bench) => {
    await bench.session(async (storage) => {
      await storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 1_000))
      const unread = await storage.readSnapshot()
      const begun = await storage.readSnapshot()
      check(unread !== null && begun !== null, 'there is a snapshot')
      const reader = begun.chunks[Symbol.asyncIterator]()
      const first = await reader.next()
      await storage.writeSnapshot(metaAt(2), chunksOf(new Uint8Array([2]), 1))
      await storage.writeSnapshot(metaAt(3), chunksOf(new Uint8Array([3]), 1))
      check(first.done !== true, 'there is a first chunk')
      const rest = { [Symbol.asyncIterator]: () => reader }
      const read = [first.value, await collect(rest)]
      checkEqual(read[0], BYTES.slice(0, first.value.byteLength), 'the first chunk')
      checkEqual(read[1], BYTES.slice(first.value.byteLength), 'the chunks after the first')
      checkEqual(await collect(unread.chunks), BYTES, 'chunks first read after the replacement')
      await checkSnapshot(storage, 3, new Uint8Array([3]))
    })
    await bench.session((storage) => checkSnapshot(storage, 3, new Uint8Array([3])))
  })

  test('the storage keeps working if a snapshot is not read to the end', async (bench) => {
    await bench.session(async (storage) => {
      await storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 1_000))
      await storage.readSnapshot()
      const snapshot = await storage.readSnapshot()
      for await (const chunk of snapshot?.chunks ?? []) {
        check(chunk.byteLength > 0, 'chunks are not empty')
        break
      }
      await storage.writeSnapshot(metaAt(2), chunksOf(BYTES, 1_000))
    })
    await bench.session((storage) => checkSnapshot(storage, 2, BYTES))
  })

  test('an interrupted snapshot write does not affect concurrent appends', async (bench) => {
    const model = new StorageModel()
    await bench.session(async (storage) => {
      for (let index = 1; index <= 3; index++) {
        const batch = batchOf({ entries: entriesOf(index, index + 1, 1) })
        model.append(batch)
        const writing = storage.writeSnapshot(metaAt(1), brokenAt(BYTES.subarray(0, 50 ** index)))
        const dropping = rejection(writing, 'a broken stream').then(() => storage.dropUnfinished())
        await Promise.all([dropping, storage.append(batch)])
      }
    })
    await bench.session((storage, stored) => checkAgainst(model, storage, stored))
  })

  test('log operations can run while a snapshot is being written', async (bench) => {
    const model = new StorageModel()
    const position = { index: 4, term: 1 }
    await bench.session(async (storage) => {
      async function* chunks(): AsyncGenerator<Uint8Array> {
        let index = 1
        for await (const chunk of chunksOf(BYTES, 20_000)) {
          const batch = batchOf({
            entries: entriesOf(index, index + 3, 1),
            hardState: { term: 1, votedFor: 'a', commitIndex: index },
          })
          model.append(batch)
          await storage.append(batch)
          const read = await storage.entries(index, index + 3, { maxBytes: 2 ** 40 })
          checkEqual(read, entriesOf(index, index + 3, 1), 'entries')
          index += 3
          yield chunk
        }
        model.compact(position)
        await storage.compact(position)
      }
      model.snapshot = { meta: metaAt(5), bytes: BYTES }
      await storage.writeSnapshot(metaAt(5), chunks())
    })
    await bench.session((storage, stored) => checkAgainst(model, storage, stored))
  })
}

function corruptionTests(test: BenchTest): void {
  test('reading a corrupted snapshot fails', async (bench) => {
    await bench.session((storage) => storage.writeSnapshot(metaAt(1), chunksOf(BYTES, 10_000)))
    await bench.damageSnapshot()
    await bench.session(async (storage) => {
      const snapshot = await storage.readSnapshot()
      check(snapshot !== null, 'there is a snapshot')
      let at = 0
      const reading = (async () => {
        for await (const chunk of snapshot.chunks) {
          checkEqual(chunk, BYTES.slice(at, at + chunk.byteLength), 'a chunk before the corruption')
          at += chunk.byteLength
        }
      })()
      const error = await rejection(reading, 'reading a corrupted snapshot')
      check(
        !String(error).includes('differs at byte'),
        `corrupted data was returned: ${String(error)}`,
      )
    })
  })
}
