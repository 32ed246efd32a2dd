import { encodeMembership } from '../codec/records.ts'
import type { AppendBatch, Storage, Stored } from '../contracts/storage.ts'
import {
  type Entry,
  type EntryType,
  type HardState,
  INITIAL_HARD_STATE,
  type LogIndex,
  type Membership,
  type Owner,
  ORIGIN,
  type Position,
  type SnapshotMeta,
  type Term,
  type TermRun,
} from '../types.ts'
import {
  check,
  checkEqual,
  checkRejects,
  collect,
  type Random,
  seededBytes,
  seededRandom,
} from './check.ts'
import { MEMBERSHIP } from './samples.ts'
import type { Bench, BenchTest } from './storage-bench.ts'

/**
 * Creates a test entry. Its data is derived from the index, term and type, so that tests can tell
 * entries apart.
 */
export function entryOf(index: LogIndex, term: Term, type: EntryType = 'command'): Entry {
  const data =
    type === 'membership'
      ? encodeMembership({ ...MEMBERSHIP, peers: peersAt(`${index}:${term}`) })
      : new TextEncoder().encode(`${type} ${index} in ${term}`)
  return { index, term, type, data }
}

/** Creates entries with indexes [from, to), all in the same term. */
export function entriesOf(from: LogIndex, to: LogIndex, term: Term): readonly Entry[] {
  return Array.from({ length: to - from }, (_, i) => entryOf(from + i, term))
}

export function batchOf(parts: Partial<AppendBatch>): AppendBatch {
  return { reset: null, entries: [], hardState: null, ...parts }
}

/** Yields `bytes` in chunks of `chunkBytes`. */
export async function* chunksOf(bytes: Uint8Array, chunkBytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.byteLength; at += chunkBytes)
    yield bytes.subarray(at, at + chunkBytes)
}

function peersAt(address: string): Membership['peers'] {
  return MEMBERSHIP.peers.map((peer) => ({ ...peer, address }))
}

/** A simple reference model of the storage contract. */
export class StorageModel {
  hardState: HardState = INITIAL_HARD_STATE
  owner: Owner | null = null
  compacted: Position = ORIGIN
  entries: readonly Entry[] = []
  snapshot: { readonly meta: SnapshotMeta; readonly bytes: Uint8Array } | null = null

  append({ reset, entries, hardState, owner }: AppendBatch): void {
    if (reset !== null) {
      this.compacted = reset
      this.entries = []
    }
    const [first] = entries
    if (first !== undefined)
      this.entries = [...this.entries.filter((entry) => entry.index < first.index), ...entries]
    if (hardState !== null) this.hardState = hardState
    if (owner !== undefined) this.owner = owner
  }

  compact(position: Position): void {
    if (position.index <= this.compacted.index) return
    this.compacted = position
    this.entries = this.entries.filter((entry) => entry.index > position.index)
  }

  copy(): StorageModel {
    return Object.assign(new StorageModel(), this)
  }

  get lastIndex(): LogIndex {
    return this.entries.at(-1)?.index ?? this.compacted.index
  }

  get lastTerm(): Term {
    return this.entries.at(-1)?.term ?? this.compacted.term
  }

  stored(): Stored {
    const termRuns: TermRun[] = []
    for (const { index, term } of this.entries)
      if (termRuns.at(-1)?.term !== term) termRuns.push({ from: index, term })
    return {
      hardState: this.hardState,
      snapshot: this.snapshot?.meta ?? null,
      compacted: this.compacted,
      lastIndex: this.lastIndex,
      termRuns,
      memberships: this.entries.filter((entry) => entry.type === 'membership'),
    }
  }
}

/** Reads all data of a newly loaded storage, and compares it with the model. */
export async function checkAgainst(
  model: StorageModel,
  storage: Storage,
  stored: Stored,
): Promise<void> {
  // A storage need not store the `owner` field, so check the field only if it is present.
  const { owner = model.owner, ...rest } = stored
  checkEqual(rest, model.stored(), 'stored')
  checkEqual(owner, model.owner, 'the owner')
  await checkReads(model, storage)
}

async function checkReads(model: StorageModel, storage: Storage): Promise<void> {
  const first = model.compacted.index + 1
  if (model.entries.length > 0) {
    let all: readonly Entry[] = []
    while (all.length < model.entries.length) {
      const read = await storage.entries(first + all.length, model.lastIndex + 1, {
        maxBytes: 2 ** 40,
      })
      check(read.length > 0, 'entries must return at least one entry')
      all = all.concat(read)
    }
    checkEqual(all, model.entries, 'entries')
  } else {
    await checkRejects(storage.entries(first, first + 1, { maxBytes: 1 }), RangeError, 'no entries')
  }
  const snapshot = await storage.readSnapshot()
  checkEqual(snapshot?.meta ?? null, model.snapshot?.meta ?? null, 'the snapshot')
  if (snapshot !== null)
    checkEqual(await collect(snapshot.chunks), model.snapshot?.bytes, 'the snapshot’s bytes')
}

/** Model-based tests that run seeded random operation sequences. */
export function historyTests(test: BenchTest): void {
  for (const seed of [1, 2, 3, 4])
    test(`a random operation sequence matches the reference model (seed ${seed})`, async (bench) => {
      const model = new StorageModel()
      await randomHistory(seededRandom(seed), model, bench)
      check(model.lastIndex > 0, 'the random operations should have made progress')
    })

  test('stores large indexes and terms exactly (around 2^31, 2^32 and 2^53)', async (bench) => {
    const random = seededRandom(6)
    const model = new StorageModel()
    for (const limit of [2 ** 31, 2 ** 32, 2 ** 53 - 10_000]) {
      const jump = batchOf({
        reset: { index: limit - 4, term: limit - 1 },
        entries: [
          ...entriesOf(limit - 3, limit + 3, limit - 1),
          entryOf(limit + 3, limit + 1, 'membership'),
        ],
        hardState: { term: limit + 1, votedFor: 'a', commitIndex: limit + 1 },
      })
      model.append(jump)
      await bench.session(async (storage) => storage.append(jump))
      await randomHistory(random, model, bench, { sessions: 6 })
    }
  })

  test('matches the reference model when the storage is reopened after every call', async (bench) => {
    const random = seededRandom(5)
    const model = new StorageModel()
    for (let steps = bench.scale(40); steps > 0; steps--) {
      await bench.session(async (storage, stored) => {
        await checkAgainst(model, storage, stored)
        await randomStep(random, model, storage)
        await checkReads(model, storage)
      })
    }
  })
}

async function randomHistory(
  random: Random,
  model: StorageModel,
  bench: Bench,
  { sessions = 20 } = {},
): Promise<void> {
  for (let left = bench.scale(sessions); left > 0; left--)
    await bench.session(async (storage, stored) => {
      await checkAgainst(model, storage, stored)
      for (let steps = 1 + random(12); steps > 0; steps--) {
        await randomStep(random, model, storage)
        await randomRead(random, model, storage)
      }
    })
}

/** Applies a random valid operation to the storage and the model. */
async function randomStep(random: Random, model: StorageModel, storage: Storage): Promise<void> {
  const kind = random(10)
  if (kind < 7) {
    const batch = randomBatch(random, model)
    model.append(batch)
    await storage.append(batch)
  } else if (kind === 7 || model.lastIndex === 0) {
    const position = somePosition(random, model)
    const meta = {
      position,
      membership: MEMBERSHIP,
      membershipIndex: Math.floor(position.index / 2),
    }
    const bytes = seededBytes(random(4_000), random(1_000))
    model.snapshot = { meta, bytes }
    await storage.writeSnapshot(meta, chunksOf(bytes, 1 + random(1_500)))
  } else {
    const position = somePosition(random, model)
    model.compact(position)
    await storage.compact(position)
  }
}

/** Generates a random batch that is valid in the model's current state. */
export function randomBatch(random: Random, model: StorageModel): AppendBatch {
  const reset =
    random(12) === 0
      ? { index: model.lastIndex + random(20), term: model.lastTerm + random(2) }
      : null
  const compacted = reset ?? model.compacted
  const last = reset?.index ?? model.lastIndex
  // Usually append to the end of the log, but sometimes overwrite existing entries with entries
  // from a later term.
  const from = random(4) === 0 ? compacted.index + 1 + random(last - compacted.index + 1) : last + 1
  let term = Math.max(1, reset?.term ?? model.lastTerm) + (from <= last ? 1 : 0)
  const entries: Entry[] = []
  for (let index = from, end = from + random(8); index < end; index++) {
    if (random(10) === 0) term += 1 + random(3)
    entries.push(entryOf(index, term, random(8) === 0 ? 'membership' : 'command'))
  }
  const hardState =
    random(2) === 0
      ? { term, votedFor: random(2) === 0 ? null : `node ${random(9)}`, commitIndex: random(99) }
      : null
  if (random(6) > 0) return { reset, entries, hardState }
  const owner = { node: `node ${random(9)}`, cluster: random(2) === 0 ? null : 1 + random(99) }
  return { reset, entries, hardState, owner }
}

function somePosition(random: Random, model: StorageModel): Position {
  const entry = model.entries[random(model.entries.length)]
  return entry === undefined ? model.compacted : { index: entry.index, term: entry.term }
}

async function randomRead(random: Random, model: StorageModel, storage: Storage): Promise<void> {
  if (model.entries.length === 0) return
  const from = model.compacted.index + 1 + random(model.entries.length)
  const to = from + 1 + random(model.lastIndex + 1 - from)
  const maxBytes = random(200)
  const expected: Entry[] = []
  let bytes = 0
  for (const entry of model.entries.filter(({ index }) => index >= from && index < to)) {
    bytes += entry.data.byteLength
    if (expected.length > 0 && bytes > maxBytes) break
    expected.push(entry)
  }
  checkEqual(await storage.entries(from, to, { maxBytes }), expected, `entries [${from}, ${to})`)
}
