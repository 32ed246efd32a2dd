/** A lazily loaded view of the database at a single revision. */
import { detached } from '@coracle/etcd-client/internal'
import { TablesError } from '../base/errors.ts'
import { type Deferred, deferred, Tasks } from '../base/waiting.ts'
import type { Range } from '../format/keys.ts'
import { ETCD_SIZES } from './limits.ts'
import { PrefetchedRanges, type RangeRead } from './prefetched-ranges.ts'
import {
  type InitialRead,
  FIRST_PAGE_ROWS,
  type ScanOptions,
  type SnapshotOptions,
  Source,
  toFirstPage,
} from './source.ts'
import type { Store } from './store.ts'
import type { Stored } from './stored.ts'

export type { ScanOptions, Stored }

interface Request extends Deferred<void> {
  readonly keys: string[]
  bytes: number
}

/** Number of operations to reserve in a request for reading the catalog and the advisory locks. */
const METADATA_READS = 3
/**
 * Maximum key length for synchronous reads. Longer keys use the asynchronous path, which enforces
 * the key size limit.
 */
const SHORT_KEY = 2_000
const LOADED = Promise.resolve()

/**
 * A consistent view of the database. The first read determines the revision, and all later reads
 * use the same revision. The first read is linearizable unless `isLocal` is set.
 *
 * Concurrent key reads are batched, and identical range reads are deduplicated.
 */
export class Snapshot {
  /** The snapshot revision, or 0 until the first read completes. */
  revision = 0
  /** The time at which the snapshot's first read started. */
  begunAt: number = Infinity
  /** Whether any process holds or is waiting for the contention lock. */
  hasLockQueue = false
  reservations: readonly Stored[] = []
  /** Number of callback executions that have started on this snapshot. */
  attempts = 0
  /** Set if the snapshot also serves calls that are being revalidated or have not started yet. */
  isShared = false
  readonly isLocal: boolean
  readonly fetches: Tasks = new Tasks()
  readonly #store: Store
  readonly #source: Source
  readonly #known = new Map<string, Stored>()
  readonly #requested = new Map<string, Promise<void>>()
  readonly #scans = new Map<string, Promise<readonly Stored[]>>()
  readonly #counts = new Map<string, Promise<number>>()
  /** Batched read requests that have not been sent yet. New keys are added to the last request. */
  readonly #unsent: Request[] = []
  #first: Promise<void> | null = null
  #ranges: PrefetchedRanges | null = null

  constructor(store: Store, options: SnapshotOptions = {}) {
    this.#store = store
    this.#source = new Source(store, options)
    this.isLocal = options.isLocal ?? false
  }

  /**
   * Whether the first read has started. After that, new queries must not share this snapshot,
   * because they could miss recent writes.
   */
  get hasBegun(): boolean {
    return this.#first !== null
  }

  /** Determines the snapshot's revision and loads the index catalog. */
  open(): Promise<void> {
    return this.#first ?? this.load(this.#store.layout.catalog)
  }

  peek(key: string): Stored | undefined {
    return this.#known.get(key)
  }

  /** Loads a key into the cache. */
  load(key: string): Promise<void> {
    return this.tryLoadSync([key]) ? LOADED : this.#request(key)
  }

  /** Tries to load the keys synchronously. Returns true on success. */
  tryLoadSync(keys: readonly string[]): boolean {
    if (keys.length > FIRST_PAGE_ROWS || keys.some(({ length }) => length > SHORT_KEY)) return false
    if (this.#first === null && this.#unsent.length === 0) {
      const beginning = this.#source.tryBeginSync(this.#addCatalog(keys))
      if (beginning === null) return false
      this.#first = LOADED
      this.begunAt = this.#store.clock.now()
      this.#applyInitialRead(beginning)
      return true
    }
    const stored = this.revision === 0 ? null : this.#source.tryGetSync(keys, this.revision)
    stored?.forEach(this.#remember)
    return stored !== null
  }

  /** Loads any number of keys into the cache. */
  async loadAll(keys: Iterable<string>): Promise<void> {
    const requests = new Set<Promise<void>>()
    await this.#store.pacer.each(keys, (key) => {
      if (!this.#known.has(key)) requests.add(this.#request(key))
    })
    await Promise.all(requests)
  }

  /**
   * Registers a scan or count to be batched into the snapshot's first request. Does not send a
   * request.
   */
  prefetch(range: Range, read: RangeRead): void {
    if (this.hasBegun || this.attempts !== 1 || this.#store.directReader.isOpen) return
    this.#ranges ??= new PrefetchedRanges()
    this.#ranges.add(range, read === 'count' ? read : toFirstPage(read))
  }

  scan(range: Range, options: ScanOptions): Promise<readonly Stored[]> {
    this.prefetch(range, options)
    const id = `${range.from}\n${range.to}\n${options.limit} ${options.reverse}`
    return this.#once(this.#scans, id, async () => {
      const found = await this.#source.scan(range, options, this.revision)
      if (found.length <= FIRST_PAGE_ROWS) found.forEach(this.#remember)
      else await this.#store.pacer.each(found, this.#remember)
      return found
    })
  }

  /** Counts the keys in a range on the server, without fetching their values. */
  count(range: Range): Promise<number> {
    this.prefetch(range, 'count')
    const id = `${range.from}\n${range.to}`
    return this.#once(this.#counts, id, () => this.#source.count(range, this.revision))
  }

  #once<Result>(
    reads: Map<string, Promise<Result>>,
    id: string,
    read: () => Promise<Result>,
  ): Promise<Result> {
    let reading = reads.get(id)
    if (reading === undefined) {
      reads.set(id, (reading = this.open().then(read)))
      this.fetches.add(reading)
    }
    return reading
  }

  /**
   * The maximum number of keys per read request. It is capped by etcd's default limit, because some
   * members may have a lower limit than the cached `maxTxnOps`.
   */
  get #maxKeys(): number {
    return Math.min(this.#store.maxTxnOps, ETCD_SIZES.maxTxnOps) - METADATA_READS
  }

  get #maxBytes(): number {
    return Math.floor(this.#store.maxRequestBytes / 2)
  }

  #request(key: string): Promise<void> {
    const requested = this.#requested.get(key)
    if (requested !== undefined) return requested
    // Reject an oversized key before sending it. Reads are batched, so a server error would also
    // fail unrelated calls.
    const [bytes, maxBytes] = [Buffer.byteLength(key), this.#maxBytes]
    if (bytes > maxBytes) {
      const message = `a key has ${bytes} bytes, which is more than half of maxRequestBytes`
      return Promise.reject(new TablesError('TOO_LARGE', message))
    }
    let request = this.#unsent.at(-1)
    if (
      request === undefined ||
      request.keys.length === this.#maxKeys ||
      request.bytes + bytes > maxBytes
    ) {
      request = { ...deferred(), keys: [], bytes: 0 }
      this.fetches.add(request.promise)
      if (this.#unsent.push(request) === 1)
        this.#store.tasks.add(detached(() => this.#sendRequests()))
    }
    request.keys.push(key)
    request.bytes += bytes
    this.#requested.set(key, request.promise)
    return request.promise
  }

  /**
   * Sends the queued requests, one per event-loop iteration. An embedded member handles requests
   * synchronously, so sending them all at once would block the event loop.
   */
  async #sendRequests(): Promise<void> {
    do {
      await Promise.allSettled([this.#first])
      await this.#store.clock.nextTurn()
      const { keys, resolve, reject } = this.#unsent.shift() as Request
      this.#fetch(keys).then(resolve, reject)
    } while (this.#unsent.length > 0)
  }

  async #fetch(keys: readonly string[]): Promise<void> {
    if (this.#first === null) return await (this.#first = this.#begin(keys))
    await this.#first
    for (const stored of await this.#source.get(keys, this.revision)) this.#remember(stored)
  }

  async #begin(keys: readonly string[]): Promise<void> {
    this.begunAt = this.#store.clock.now()
    this.#applyInitialRead(
      await this.#source.begin(this.#addCatalog(keys), this.#chooseRanges(keys)),
    )
  }

  /**
   * Returns the ranges to prefetch in the snapshot's first request. Returns null if several calls
   * share the request, because one call's slow or oversized range would affect the other calls.
   */
  #chooseRanges(keys: readonly string[]): PrefetchedRanges | null {
    const ranges = this.#ranges
    if (ranges === null || this.attempts > 1 || this.isShared) return null
    const bytes = keys.reduce((sum, key) => sum + Buffer.byteLength(key), ranges.bytes)
    return keys.length + ranges.size <= this.#maxKeys && bytes <= this.#maxBytes ? ranges : null
  }

  #addCatalog(keys: readonly string[]): readonly string[] {
    const { catalog } = this.#store.layout
    return keys.includes(catalog) ? keys : [...keys, catalog]
  }

  #applyInitialRead({ revision, stored, reservations, hasLockQueue }: InitialRead): void {
    this.revision = revision
    this.reservations = reservations
    this.hasLockQueue = hasLockQueue
    stored.forEach(this.#remember)
  }

  readonly #remember = (stored: Stored): void => {
    if (stored.keyBytes === undefined) this.#known.set(stored.key, stored)
  }
}
