import { assert } from '@coracle/raft-core/internal'
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import { forEach, type IoTask, type Task } from '../../tasks/task.ts'
import type { Newest, Page } from '../index/page.ts'
import type { KeyValue } from '../key-value.ts'
import { locate, type LogView, newestBefore } from '../log/change-log.ts'
import { fetchRecords } from '../log/fetch.ts'
import type { Pins } from '../log/pins.ts'
import { FETCH_BYTES, RecordList } from '../log/record-list.ts'
import { readPair } from '../log/record.ts'
import { isLive, type Ref, type Sequence } from '../ref.ts'
import type { KeyList } from './key-list.ts'

/**
 * The key versions that a read has selected. The selection can also reference their index entries,
 * which provide keys and metadata without disk I/O. Those references are valid only until the next
 * write, unless the read uses an index snapshot.
 */
export class Selection extends RecordList {
  readonly pins: Pins
  readonly #hasEntries: boolean
  readonly #pages: Page[] = []
  readonly #entries: number[] = []
  /**
   * Caches the metadata of old key versions, which is not in the index. Null if the selection
   * contains no old versions.
   */
  #olderHeads: Map<Ref, Newest> | null = null

  constructor(pins: Pins, hasEntries: boolean) {
    super()
    this.pins = pins
    this.#hasEntries = hasEntries
  }

  /**
   * Adds a key's latest version whose sequence number is less than `end`. Does nothing if the key
   * did not exist at that point.
   */
  addVersion(log: LogView, page: Page, entry: number, end: Sequence): void {
    const newest = page.ref(entry)
    const ref = newestBefore(log, newest, end)
    if (!isLive(ref)) return
    const found = locate(log, ref)
    assert(found !== null, 'the log contains every version in the index')
    this.add(found.segment, found.slot)
    this.#addEntry(page, entry)
    if (ref !== newest) this.#olderHeads ??= new Map()
  }

  /** Returns a new selection containing the versions at `indexes`, in that order. */
  *pick(indexes: ArrayLike<number>): Task<Selection> {
    const picked = new Selection(this.pins, this.#hasEntries)
    picked.#olderHeads = this.#olderHeads
    yield* forEach(indexes, (at) => {
      picked.add(this.segment(at), this.slot(at))
      picked.#addEntry(this.#page(at), this.#entry(at))
    })
    return picked
  }

  *filter(keeps: (at: number) => boolean): Task<Selection> {
    const indexes: number[] = []
    yield* forEach(this.segments, (_, at) => {
      if (keeps(at)) indexes.push(at)
    })
    return yield* this.pick(indexes)
  }

  /** Loads metadata for historical versions. Must be called before {@link head}. */
  *fetchHeads(): IoTask<void> {
    const heads = this.#olderHeads
    if (heads === null) return
    const older = yield* this.filter(
      (at) => this.#page(at).ref(this.#entry(at)) !== this.ref(at) && !heads.has(this.ref(at)),
    )
    yield* older.forEachPair(({ createRevision, version, lease }, at) => {
      const ref = older.ref(at)
      heads.set(ref, { ref, createRevision, version, lease })
    })
  }

  /**
   * Returns the create revision, version and lease of the key at the given position in the
   * selection.
   */
  head(at: number): Newest {
    return this.#olderHeads?.get(this.ref(at)) ?? this.#page(at).newest(this.#entry(at))
  }

  /** Appends the selected keys and their metadata to `keys`. */
  *listKeys(keys: KeyList): IoTask<KeyList> {
    yield* this.fetchHeads()
    yield* forEach(this.#pages, (page, at) => {
      const entry = this.#entry(at)
      const older = this.#olderHeads?.get(this.ref(at))
      if (older === undefined) keys.addNewest(page, entry, entry + 1)
      else keys.addOlder(page, entry, older)
    })
    return keys
  }

  /** Returns all key-value pairs if they are in memory and fit in one batch, otherwise null. */
  pairsIfInMemory(): KeyValue[] | null {
    if (this.length >= BATCH_SIZE || !this.isInMemory) return null
    return this.segments.map((segment, at) => readPair(segment.record(this.slot(at))))
  }

  *pairs(): IoTask<KeyValue[]> {
    if (this.length < BATCH_SIZE && this.bytes <= FETCH_BYTES)
      return (yield* fetchRecords(this)).map((record) => readPair(record))
    const pairs: KeyValue[] = []
    yield* this.forEachPair((pair) => {
      pairs.push(pair)
    })
    return pairs
  }

  /**
   * Fetches key-value pairs in batches until `visit` returns false. Returns false if it stopped
   * early.
   */
  forEachPair(visit: Visit): IoTask<boolean> {
    return this.pins.during(this.segments, this.#visitPairs(visit))
  }

  *#visitPairs(visit: Visit): IoTask<boolean> {
    for (let at = 0; at < this.length;) {
      if (at > 0) yield
      for (const record of yield* fetchRecords(this.batchFrom(at)))
        if (visit(readPair(record), at++) === false) return false
    }
    return true
  }

  #addEntry(page: Page, entry: number): void {
    if (!this.#hasEntries) return
    this.#pages.push(page)
    this.#entries.push(entry)
  }

  #page(at: number): Page {
    return this.#pages[at] as Page
  }

  #entry(at: number): number {
    return this.#entries[at] as number
  }
}

type Visit = (pair: KeyValue, at: number) => boolean | void
