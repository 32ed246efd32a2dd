/** The database at one revision, read on demand. */
import { detached } from '@coracle/etcd-client/carrier'
import { TablesError } from '../base/errors.ts'
import { type Deferred, deferred, Tasks } from '../base/waiting.ts'
import type { Range } from '../format/keys.ts'
import { ETCD_SIZES } from './limits.ts'
import {
  type Beginning,
  FIRST_PAGE_ROWS,
  type ScanOptions,
  type SnapshotOptions,
  Source,
} from './source.ts'
import type { Store } from './store.ts'
import type { Stored } from './stored.ts'

export type { ScanOptions, Stored }

interface Request extends Deferred<void> {
  readonly keys: string[]
  bytes: number
}

/** The first request also asks for the catalog, the reservations and the queue of the turn. */
const OWN_GETS = 3
/** A longer key may have to be refused, and is so wherever the member is. */
const SHORT_KEY = 2_000
const LOADED = Promise.resolve()

/**
 * The first read fixes the revision. Unless the snapshot is local, that read is linearizable. So it includes
 * every commit that was acknowledged before it began, and a transaction that only reads needs no validation.
 *
 * The keys that are asked for together are fetched together, and equal scans are made once.
 */
export class Snapshot {
  /** 0 until the first read is answered. */
  revision = 0
  /** When the first read began. */
  begunAt: number = Infinity
  /** Whether a process held the turn, or waited for it. */
  hasTurnQueue = false
  reservations: readonly Stored[] = []
  readonly isLocal: boolean
  readonly fetches: Tasks = new Tasks()
  readonly #store: Store
  readonly #source: Source
  readonly #known = new Map<string, Stored>()
  readonly #requested = new Map<string, Promise<void>>()
  readonly #scans = new Map<string, Promise<readonly Stored[]>>()
  readonly #counts = new Map<string, Promise<number>>()
  /** The requests that are not sent yet. The last still collects keys. */
  readonly #unsent: Request[] = []
  #first: Promise<void> | null = null

  constructor(store: Store, options: SnapshotOptions = {}) {
    this.#store = store
    this.#source = new Source(store, options)
    this.isLocal = options.isLocal ?? false
  }

  /** A call that arrives from now on may have seen a later revision, and needs another snapshot. */
  get hasBegun(): boolean {
    return this.#first !== null
  }

  /** Resolves when the revision is fixed and the catalog is known. */
  open(): Promise<void> {
    return this.#first ?? this.load(this.#store.layout.catalog)
  }

  peek(key: string): Stored | undefined {
    return this.#known.get(key)
  }

  /** Resolves when `peek` knows the key. */
  load(key: string): Promise<void> {
    return this.loadAtOnce([key]) ? LOADED : this.#request(key)
  }

  /** Makes `peek` know the keys, if that takes no waiting, and tells whether it has. */
  loadAtOnce(keys: readonly string[]): boolean {
    if (keys.length > FIRST_PAGE_ROWS || keys.some(({ length }) => length > SHORT_KEY)) return false
    if (this.#first === null && this.#unsent.length === 0) {
      const beginning = this.#source.beginAtOnce(this.#addCatalog(keys))
      if (beginning === null) return false
      this.#first = LOADED
      this.begunAt = this.#store.clock.now()
      this.#takeOver(beginning)
      return true
    }
    const stored = this.revision === 0 ? null : this.#source.getAtOnce(keys, this.revision)
    stored?.forEach(this.#remember)
    return stored !== null
  }

  /** Resolves when `peek` knows the keys, which may be many. */
  async loadAll(keys: Iterable<string>): Promise<void> {
    const requests = new Set<Promise<void>>()
    await this.#store.pacer.each(keys, (key) => {
      if (!this.#known.has(key)) requests.add(this.#request(key))
    })
    await Promise.all(requests)
  }

  scan(range: Range, options: ScanOptions): Promise<readonly Stored[]> {
    const id = `${range.from}\n${range.to}\n${options.limit} ${options.reverse}`
    return this.#once(this.#scans, id, async () => {
      const found = await this.#source.scan(range, options, this.revision)
      if (found.length <= FIRST_PAGE_ROWS) found.forEach(this.#remember)
      else await this.#store.pacer.each(found, this.#remember)
      return found
    })
  }

  /** The number of keys in the range. The server counts them without reading their values. */
  count(range: Range): Promise<number> {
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

  #request(key: string): Promise<void> {
    const requested = this.#requested.get(key)
    if (requested !== undefined) return requested
    // A request that the server refuses would fail all calls that share it.
    const [bytes, maxBytes] = [Buffer.byteLength(key), Math.floor(this.#store.maxRequestBytes / 2)]
    if (bytes > maxBytes) {
      const message = `a key has ${bytes} bytes, which is more than half of maxRequestBytes`
      return Promise.reject(new TablesError('TOO_LARGE', message))
    }
    // Higher limits were learnt at some time, and the member that answers now may not have them.
    const maxKeys = Math.min(this.#store.maxTxnOps, ETCD_SIZES.maxTxnOps) - OWN_GETS
    let request = this.#unsent.at(-1)
    if (
      request === undefined ||
      request.keys.length === maxKeys ||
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

  /** One request in each turn of the event loop, since a member in this process answers in that turn. */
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
    this.#takeOver(await this.#source.begin(this.#addCatalog(keys)))
  }

  #addCatalog(keys: readonly string[]): readonly string[] {
    const { catalog } = this.#store.layout
    return keys.includes(catalog) ? keys : [...keys, catalog]
  }

  #takeOver({ revision, stored, reservations, hasTurnQueue }: Beginning): void {
    this.revision = revision
    this.reservations = reservations
    this.hasTurnQueue = hasTurnQueue
    stored.forEach(this.#remember)
  }

  readonly #remember = (stored: Stored): void => {
    if (stored.keyBytes === undefined) this.#known.set(stored.key, stored)
  }
}
