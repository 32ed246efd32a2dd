import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import {
  finish,
  forEach,
  type IoTask,
  type MaybePromise,
  type Task,
  waitFor,
} from '../../tasks/task.ts'
import type { KeyValue } from '../key-value.ts'
import { fetchRecords } from '../log/fetch.ts'
import type { Unpin } from '../log/pins.ts'
import { FETCH_BYTES, RecordList } from '../log/record-list.ts'
import { readPair } from '../log/record.ts'
import type { Segment } from '../log/segment.ts'
import { type PairBatch, PairsGoneError, type PlannedPairs } from '../pairs.ts'
import { encodeKeys, encodeRecords, keyElementBytes } from './pair-encoding.ts'
import type { Selection } from './selection.ts'
import type { Store } from './store.ts'

/** What results that are read later need of their state machine. */
export interface ReadSource {
  /** The store in use, to whose log records may have moved. */
  readonly store: Store
  readonly scheduler: IoScheduler
}

/** Up to these sizes, an object for each pair costs less than the machinery of batches. */
const MAX_SHORT_PAIRS = 128
const MAX_SHORT_BYTES = 64 * 1024

export function isShort({ length, bytes }: Selection, keysOnly: boolean): boolean {
  return (
    length <= 1 ||
    (length <= Math.min(MAX_SHORT_PAIRS, BATCH_SIZE - 1) && (keysOnly || bytes <= MAX_SHORT_BYTES))
  )
}

/** The pairs of a result, as of its revision. They can be read repeatedly, until the view expires. */
export class ReadView implements PlannedPairs {
  readonly length: number
  readonly isShort: boolean
  #selection: Selection | null
  readonly #keysOnly: boolean
  readonly #source: ReadSource
  readonly #unpins: Unpin[] = []
  #fetched: readonly KeyValue[] | null = null

  constructor(selection: Selection, keysOnly: boolean, source: ReadSource) {
    this.length = selection.length
    this.isShort = isShort(selection, keysOnly)
    this.#selection = selection
    this.#keysOnly = keysOnly
    this.#source = source
  }

  expire(): void {
    this.#selection = null
    for (const unpin of this.#unpins.splice(0)) unpin()
  }

  pin(): Unpin {
    if (this.#selection === null || this.#keysOnly) return () => {}
    const unpin = this.#selection.pins.pin(this.#selection.segments)
    this.#unpins.push(unpin)
    return unpin
  }

  *[Symbol.iterator](): Iterator<KeyValue> {
    if (this.#fetched !== null) yield* this.#fetched
    else for (const batch of this.batches()) yield* batch.pairs()
  }

  fetchAll(): MaybePromise<readonly KeyValue[]> {
    return this.#fetched ?? this.#source.scheduler.run(this.#fetchAll())
  }

  *measure(): Task<number> {
    const selection = this.#valid
    if (!this.#keysOnly) return selection.bytes
    let bytes = 0
    yield* forEach(selection.segments, (_, at) => {
      bytes += keyElementBytes(selection, at)
    })
    return bytes
  }

  *batches(): Generator<PairBatch, void, undefined> {
    for (let from = 0; from < this.length;) {
      const batch = this.#keysOnly ? this.#keysFrom(from) : this.#recordsFrom(from)
      yield batch
      from += batch.length
    }
  }

  *#fetchAll(): IoTask<readonly KeyValue[]> {
    const pairs: KeyValue[] = []
    for (const batch of this.batches()) {
      if (pairs.length > 0) yield
      yield* waitFor(() => batch.fetch())
      pairs.push(...batch.pairs())
    }
    return (this.#fetched = pairs)
  }

  get #valid(): Selection {
    if (this.#selection === null) throw expired()
    return this.#selection
  }

  #keysFrom(from: number): PairBatch & { readonly length: number } {
    const end = Math.min(this.length, from + BATCH_SIZE)
    const run = { from, to: from, keyBytes: 0 }
    while (run.to < end && run.keyBytes < FETCH_BYTES)
      run.keyBytes += this.#valid.keyLength(run.to++)
    const length = run.to - from
    return {
      length,
      fetch() {},
      pairs: () => Array.from({ length }, (_, at) => this.#valid.pairWithoutValue(from + at)),
      encode: (field) => encodeKeys(this.#valid, run, field),
    }
  }

  #recordsFrom(from: number): PairBatch & { readonly length: number } {
    const list = this.#valid.batchFrom(from)
    const target = new Uint8Array(list.bytes)
    const fetch = (into?: Uint8Array): IoTask<Uint8Array[]> =>
      fetchRecords(this.#relocated(list), into)
    let fetched: Uint8Array[] | null = null
    const keep = (records: Uint8Array[]): void => {
      fetched = records
    }
    return {
      length: list.length,
      fetch: () => {
        if (fetched !== null) return undefined
        const records = this.#source.scheduler.run(fetch(target))
        return records instanceof Promise ? records.then(keep) : keep(records)
      },
      pairs: () => (fetched ?? finish(fetch())).map((record) => readPair(record)),
      encode: (field) =>
        fetched === null
          ? // A fetch that nobody has waited for may still write to `target`.
            encodeRecords(finish(fetch()), new Uint8Array(list.bytes), field)
          : encodeRecords(fetched, target, field),
    }
  }

  /** Without a pin, cleaning may have moved records and removed their file. */
  #relocated(list: RecordList): RecordList {
    const isGone = ({ records }: Segment): boolean =>
      !records.isInMemory && records.place.file.isRemoved
    if (!list.segments.some(isGone)) return list
    const moved = new RecordList()
    for (const [at, segment] of list.segments.entries()) {
      const found = isGone(segment)
        ? this.#source.store.locate(list.ref(at))
        : { segment, slot: list.slot(at) }
      // A dead record may have been copied unverified.
      const isDead =
        found === null || (found.segment !== segment && found.segment.isDead(found.slot))
      if (isDead || this.#selection === null) throw expired()
      moved.add(found.segment, found.slot)
    }
    return moved
  }
}

function expired(): PairsGoneError {
  return new PairsGoneError(
    'the result has expired, because it retained too much compacted data: repeat the request',
  )
}
