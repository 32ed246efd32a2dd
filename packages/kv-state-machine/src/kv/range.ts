import { compareBytes } from '../bytes/compare.ts'
import type {
  DeleteRangeRequest,
  DeleteRangeResult,
  KeyValue,
  KvErrorCode,
  RangeRequest,
  RangeResult,
  SortTarget,
} from '../commands/types.ts'
import { type Bounds, boundsOf } from '../engine/key.ts'
import type { Located, LogView } from '../engine/log/change-log.ts'
import { count, find, keysIn, pairAt, type Readable, select } from '../engine/mvcc/reading.ts'
import type { Store } from '../engine/mvcc/store.ts'
import type { Ref } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { sortedIndexes } from '../tasks/sorting.ts'
import { mapped, type MaybePromise, type Task, waitFor } from '../tasks/task.ts'

/** The error for a read at `revision`, or null. 0 or less means the latest revision. */
export function checkRevision(of: Readable, revision: number): KvErrorCode | null {
  if (revision <= 0) return null
  if (revision > of.readRevision) return 'FUTURE_REVISION'
  // The compacted revision itself remains readable.
  return revision < of.compactRevision ? 'COMPACTED' : null
}

/** Executes a range whose revision was checked. */
export function* readRange(of: Readable, request: RangeRequest): Task<RangeResult> {
  // The store may change while the task waits for the disk.
  const revision = of.readRevision
  const { refs, more, count: total } = yield* findRange(of, request)
  const kvs = yield* pairsAt(of, refs, request.keysOnly)
  return { type: 'range', kvs, more, count: total, revision }
}

/** The result of a range before its pairs are read. */
export interface Found {
  readonly refs: readonly Ref[]
  readonly more: boolean
  readonly count: number
}

/** In etcd's order: select, filter, sort, apply the limit. */
export function* findRange(of: Readable, request: RangeRequest): Task<Found> {
  const bounds = boundsOf(request)
  const revision = request.revision > 0 ? request.revision : null
  if (request.countOnly) return { refs: [], more: false, count: yield* count(of, bounds, revision) }
  const limit = request.limit > 0 ? request.limit : Infinity
  // Without a sort order and filters, etcd reads only limit + 1 pairs. So a sort target without an
  // order sorts only the first pairs by key, not the whole interval.
  const readsAll = request.sortOrder !== 'none' || isFiltered(request)
  const all = yield* select(of, bounds, { revision, limit: readsAll ? Infinity : limit + 1 })
  const isWhole = readsAll || all.length <= limit
  const total = isWhole ? all.length : yield* count(of, bounds, revision)
  const refs = yield* sorted(of, yield* filtered(of, all, request), request)
  const more = refs.length > limit
  return { refs: more ? refs.slice(0, limit) : refs, more, count: total }
}

/** Deletes the live keys of an interval. If there are none, it succeeds without a new revision. */
export function* deleteRange(store: Store, request: DeleteRangeRequest): Task<DeleteRangeResult> {
  store.counts.deletes += 1
  if (request.prevKv) store.counts.ranges += 1
  const bounds = boundsOf(request)
  const prevKvs = request.prevKv ? yield* newestPairs(store, bounds) : []
  const keys = yield* keysIn(store.root, bounds)
  yield* mapped(keys, (key) => store.delete(key))
  return { type: 'delete-range', deleted: keys.length, prevKvs, revision: store.readRevision }
}

function* newestPairs(store: Store, bounds: Bounds): Task<KeyValue[]> {
  const refs = yield* select(store, bounds, { revision: null, limit: Infinity })
  return yield* pairsAt(store, refs, false)
}

/** Reads pairs, in batches. Waits for a slow disk if the caller can. */
export function* pairsAt(
  { log }: Readable,
  refs: readonly Ref[],
  keysOnly: boolean,
): Task<KeyValue[]> {
  const pairs: KeyValue[] = []
  for (let at = 0; at < refs.length; at++) {
    if (at % BATCH_SIZE === BATCH_SIZE - 1) yield
    const { segment, slot } = find(log, refs[at] as Ref)
    if (!segment.records.isInMemory)
      return [...pairs, ...(yield* storedPairs(log, refs.slice(at), keysOnly))]
    pairs.push(segment.pair(slot, keysOnly))
  }
  return pairs
}

/** Reads pairs of which some are only in files. */
function* storedPairs(log: LogView, refs: readonly Ref[], keysOnly: boolean): Task<KeyValue[]> {
  // Found before the first wait, because the log may change meanwhile.
  const found = yield* mapped(refs, (ref) => find(log, ref))
  const pairs: KeyValue[] = []
  while (pairs.length < found.length) {
    const batch = found.slice(pairs.length, pairs.length + BATCH_SIZE - 1)
    const start = pairs.length
    yield* waitFor(() => readSoon(batch, keysOnly, pairs))
    for (const { segment, slot } of batch.slice(pairs.length - start))
      pairs.push(segment.pair(slot, keysOnly))
    if (pairs.length < found.length) yield
  }
  return pairs
}

/** Adds the pairs to `into`. Returns a promise if the disk is slow. */
function readSoon(
  found: readonly Located[],
  keysOnly: boolean,
  into: KeyValue[],
): MaybePromise<void> {
  const read = ({ segment, slot }: Located): MaybePromise<KeyValue> =>
    segment.pairSoon(slot, keysOnly)
  const readRest = async (first: Promise<KeyValue>, next: number): Promise<void> => {
    into.push(await first)
    for (const each of found.slice(next)) into.push(await read(each))
  }
  for (const [at, each] of found.entries()) {
    const pair = read(each)
    if (pair instanceof Promise) return readRest(pair, at + 1)
    into.push(pair)
  }
}

function isFiltered(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  )
}

function* filtered({ log }: Readable, refs: Ref[], request: RangeRequest): Task<Ref[]> {
  if (!isFiltered(request)) return refs
  const passed: Ref[] = []
  yield* mapped(refs, (ref) => {
    if (passes(find(log, ref), request)) passed.push(ref)
  })
  return passed
}

function passes({ segment, slot }: Located, request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  const modRevision = segment.main(slot)
  if (maxModRevision !== 0 && modRevision > maxModRevision) return false
  if (minModRevision !== 0 && modRevision < minModRevision) return false
  if (maxCreateRevision === 0 && minCreateRevision === 0) return true
  const { createRevision } = segment.pair(slot, true)
  if (maxCreateRevision !== 0 && createRevision > maxCreateRevision) return false
  return minCreateRevision === 0 || createRevision >= minCreateRevision
}

/** Pairs with equal targets stay ordered by key; etcd does not define their order. */
function* sorted({ log }: Readable, refs: Ref[], request: RangeRequest): Task<readonly Ref[]> {
  const { sortTarget, sortOrder } = request
  if (sortTarget === 'key') return sortOrder === 'descend' ? refs.reverse() : refs
  const compare = yield* comparison(log, refs, sortTarget)
  const order = yield* sortedIndexes(
    refs.length,
    sortOrder === 'descend' ? (a, b) => compare(b, a) : compare,
  )
  return yield* mapped(order, (at) => refs[at] as Ref)
}

type Comparison = (a: number, b: number) => number

/** A comparison of refs by their indexes in `refs`. */
function* comparison(
  log: LogView,
  refs: readonly Ref[],
  target: Exclude<SortTarget, 'key'>,
): Task<Comparison> {
  if (target === 'value') {
    const values = yield* mapped(refs, (ref) => pairAt(log, ref, false).value)
    return (a, b) => compareBytes(values[a] as Uint8Array, values[b] as Uint8Array)
  }
  const numberAt = NUMBERS[target]
  const numbers = yield* mapped(refs, (ref) => numberAt(find(log, ref)))
  return (a, b) => (numbers[a] as number) - (numbers[b] as number)
}

const NUMBERS: Readonly<Record<'version' | 'create' | 'mod', (at: Located) => number>> = {
  version: ({ segment, slot }) => segment.pair(slot, true).version,
  create: ({ segment, slot }) => segment.pair(slot, true).createRevision,
  mod: ({ segment, slot }) => segment.main(slot),
}
