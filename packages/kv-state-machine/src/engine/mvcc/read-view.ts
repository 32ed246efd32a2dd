import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { finish, type IoTask, type MaybePromise, type Task, waitFor } from '../../tasks/task.ts'
import type { KeyValue } from '../key-value.ts'
import { fetchRecords } from '../log/fetch.ts'
import type { Unpin } from '../log/pins.ts'
import { RecordList } from '../log/record-list.ts'
import { readPair } from '../log/record.ts'
import type { Segment } from '../log/segment.ts'
import { type PairBatch, PairsGoneError, type PlannedPairs } from '../pairs.ts'
import { KeyList } from './key-list.ts'
import { encodeRecords } from './pair-encoding.ts'
import type { Selection } from './selection.ts'
import type { MvccStore } from './mvcc-store.ts'

/** The parts of the state machine that are needed to load a result lazily. */
export interface ReadSource {
  /**
   * The current store. It is used to look up records that garbage collection has moved to another
   * file.
   */
  readonly mvcc: MvccStore
  readonly scheduler: IoScheduler
}

/**
 * Size limits for a small result. Loading a small result all at once is faster than streaming it.
 */
const MAX_SHORT_PAIRS = 128
const MAX_SHORT_BYTES = 64 * 1024

/**
 * The size of each batch in bytes. It matches the default HTTP/2 flow control window, so the server
 * can fetch the next batch while the client processes the current one.
 */
const CHUNK_BYTES = 64 * 1024

export function isShort(plan: Selection | KeyList): boolean {
  const { length } = plan
  const bytes = plan instanceof KeyList ? 0 : plan.bytes
  return (
    length <= 1 || (length <= Math.min(MAX_SHORT_PAIRS, BATCH_SIZE - 1) && bytes <= MAX_SHORT_BYTES)
  )
}

/**
 * A point-in-time view of a result's key-value pairs. It can be read repeatedly until it expires.
 */
export interface ReadView extends PlannedPairs {
  expire(): void
}

export function readView(plan: Selection | KeyList, source: ReadSource): ReadView {
  return plan instanceof KeyList ? new ViewOfKeys(plan, source) : new ViewOfRecords(plan, source)
}

abstract class View<Plan extends Selection | KeyList> implements ReadView {
  readonly length: number
  readonly isShort: boolean
  protected readonly source: ReadSource
  #plan: Plan | null
  #fetched: readonly KeyValue[] | null = null

  constructor(plan: Plan, source: ReadSource) {
    this.length = plan.length
    this.isShort = isShort(plan)
    this.#plan = plan
    this.source = source
  }

  abstract pin(): Unpin
  abstract measure(): Task<number>
  abstract batches(): Iterable<PairBatch>

  expire(): void {
    this.#plan = null
  }

  *[Symbol.iterator](): Iterator<KeyValue> {
    if (this.#fetched !== null) yield* this.#fetched
    else for (const batch of this.batches()) yield* batch.pairs()
  }

  fetchAll(): MaybePromise<readonly KeyValue[]> {
    return this.#fetched ?? this.source.scheduler.run(this.#fetchAll())
  }

  protected get isExpired(): boolean {
    return this.#plan === null
  }

  /**
   * The records or keys to read. Throws if the view has expired. Do not hold on to the returned
   * object across a `yield`, or its memory cannot be freed on expiry.
   */
  protected get plan(): Plan {
    if (this.#plan === null) throw expired()
    return this.#plan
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
}

/** A keys-only view, served entirely from memory. */
class ViewOfKeys extends View<KeyList> {
  constructor(keys: KeyList, source: ReadSource) {
    keys.freeze()
    super(keys, source)
  }

  pin(): Unpin {
    return () => {}
  }

  measure(): Task<number> {
    return this.plan.measure()
  }

  *batches(): Generator<PairBatch, void, undefined> {
    for (let at = 0; at < this.plan.batchCount; at++)
      yield {
        fetch() {},
        pairs: () => this.plan.pairsOf(at),
        encode: (field) => this.plan.encode(at, field),
      }
  }
}

class ViewOfRecords extends View<Selection> {
  readonly #unpins: Unpin[] = []

  override expire(): void {
    super.expire()
    for (const unpin of this.#unpins.splice(0)) unpin()
  }

  pin(): Unpin {
    if (this.isExpired) return () => {}
    const unpin = this.plan.pins.pin(this.plan.segments)
    this.#unpins.push(unpin)
    return unpin
  }

  // oxlint-disable-next-line require-yield -- the size is already known
  *measure(): Task<number> {
    return this.plan.bytes
  }

  *batches(): Generator<PairBatch, void, undefined> {
    for (let from = 0; from < this.length;) {
      const batch = this.#recordsFrom(from)
      yield batch
      from += batch.length
    }
  }

  #recordsFrom(from: number): PairBatch & { readonly length: number } {
    const list = this.plan.batchFrom(from, CHUNK_BYTES)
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
        const records = this.source.scheduler.run(fetch(target))
        return records instanceof Promise ? records.then(keep) : keep(records)
      },
      pairs: () => (fetched ?? finish(fetch())).map((record) => readPair(record)),
      encode: (field) =>
        fetched === null
          ? // Use a new buffer, because an in-flight fetch may still write to `target`.
            encodeRecords(finish(fetch()), new Uint8Array(list.bytes), field)
          : encodeRecords(fetched, target, field),
    }
  }

  /**
   * Finds the new locations of records that garbage collection has moved. This is needed only if
   * the reader did not pin the old files.
   */
  #relocated(list: RecordList): RecordList {
    const isGone = ({ records }: Segment): boolean =>
      !records.isInMemory && records.extent.file.isRemoved
    if (!list.segments.some(isGone)) return list
    const moved = new RecordList()
    for (const [at, segment] of list.segments.entries()) {
      const found = isGone(segment)
        ? this.source.mvcc.locate(list.ref(at))
        : { segment, slot: list.slot(at) }
      // Do not use the moved record if it has been compacted. Garbage collection tolerates checksum
      // errors in compacted records, so the copy could be corrupt.
      const isDead =
        found === null || (found.segment !== segment && found.segment.isDead(found.slot))
      if (isDead || this.isExpired) throw expired()
      moved.add(found.segment, found.slot)
    }
    return moved
  }
}

function expired(): PairsGoneError {
  return new PairsGoneError(
    'the result has expired, because it retained too much compacted data: retry the request',
  )
}
