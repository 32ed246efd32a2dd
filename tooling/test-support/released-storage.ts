/** The sample data in the compatibility fixtures of the storage adapters. */
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'

interface Position {
  readonly term: number
  readonly index: number
}

export interface StorageSample {
  readonly hardState: object
  readonly owner: object
  readonly compacted: Position
  readonly entries: readonly object[]
  readonly termRuns: readonly object[]
  readonly memberships: readonly object[]
  readonly snapshot: object
  readonly state: string
}

/** A subset of the `Storage` interface, duplicated because tooling cannot depend on `raft-core`. */
interface Storage extends AsyncDisposable {
  load(): Promise<{ readonly compacted: Position; readonly lastIndex: number }>
  append(batch: object): Promise<void> | undefined
  entries(from: number, to: number, options: { readonly maxBytes: number }): Promise<unknown>
  writeSnapshot(meta: object, chunks: AsyncIterable<Uint8Array>): Promise<void>
  readSnapshot(): Promise<{ readonly chunks: AsyncIterable<Uint8Array> } | null>
}

export function storageSample(snapshotBytes: number): StorageSample {
  const peer = (id: string) => ({ id, address: `${id}.example:1` })
  const change = { index: 23, term: 5, type: 'membership', data: Uint8Array.of(3, 4, 5) }
  return {
    hardState: { term: 7, votedFor: 'b', commitIndex: 22 },
    owner: { node: 'a', cluster: 2 ** 40 + 9 },
    compacted: { term: 3, index: 20 },
    entries: [
      { index: 21, term: 4, type: 'command', data: Uint8Array.of(1, 2) },
      { index: 22, term: 5, type: 'no-op', data: new Uint8Array() },
      change,
    ],
    termRuns: [
      { from: 21, term: 4 },
      { from: 22, term: 5 },
    ],
    memberships: [change],
    snapshot: {
      position: { term: 4, index: 21 },
      membership: {
        voters: ['a', 'b'],
        outgoing: ['a'],
        learners: ['c'],
        peers: ['a', 'b', 'c'].map(peer),
        removed: [peer('d')],
      },
      membershipIndex: 11,
    },
    state: ''.padEnd(snapshotBytes, 'sample state '),
  }
}

/** Fills an empty storage, and closes it. */
export async function writeStorageSample(empty: Storage, sample: StorageSample): Promise<void> {
  const { compacted, entries, hardState, owner, snapshot, state } = sample
  await using storage = empty
  await storage.load()
  await storage.writeSnapshot(snapshot, Readable.from([Buffer.from(state)]))
  await storage.append({ reset: compacted, entries, hardState, owner })
}

/** Reads everything in a storage, and closes it. */
export async function readStorageSample(filled: Storage): Promise<unknown> {
  await using storage = filled
  const { lastIndex, ...stored } = await storage.load()
  const first = stored.compacted.index + 1
  const entries = await storage.entries(first, lastIndex + 1, { maxBytes: Infinity })
  const snapshot = await storage.readSnapshot()
  return { ...stored, entries, state: snapshot && (await text(snapshot.chunks)) }
}
