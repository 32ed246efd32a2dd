/** The database at one revision, read on demand. */
import { isUtf8 } from 'node:buffer'
import type { Operation, Pair } from '@coracle/etcd-client'
import { detached } from '@coracle/etcd-client/carrier'
import { hasMessage, TablesError } from '../base/errors.ts'
import { type Deferred, deferred, Tasks } from '../base/waiting.ts'
import { toKeyText, toText } from '../format/bytes.ts'
import type { Range } from '../format/keys.ts'
import { TURN_LOCK } from '../format/layout.ts'
import type { Store } from './store.ts'

export interface Stored {
  readonly key: string
  /** Undefined if the key is missing; its `modRevision` and `version` are then 0. */
  readonly value: string | undefined
  readonly modRevision: number
  /** How often the key was put since it was created. */
  readonly version: number
  readonly hasLease: boolean
  /** Only of a key that is not UTF-8. Its `key` is for messages: the server knows it by these bytes. */
  readonly keyBytes?: Uint8Array
}

export interface ScanOptions {
  readonly limit: number
  readonly reverse: boolean
}

interface Request extends Deferred<void> {
  readonly keys: string[]
  bytes: number
}

/** An answer is decoded in one go, so a page must be short. The first tells how large the rows are. */
const FIRST_PAGE_ROWS = 250
const MAX_PAGE_ROWS = 1_000
const PAGE_BYTES = 1 << 20
const MAX_RESERVATIONS = 100
/** The first request also asks for the catalog, the reservations and the queue of the turn. */
const OWN_GETS = 3

/**
 * The first request is linearizable and fixes the revision. So a snapshot includes every commit that
 * was acknowledged before it began, and a transaction that only reads needs no validation.
 *
 * The keys that are asked for in one turn of the event loop are fetched in one request.
 */
export class Snapshot {
  /** 0 until the first request is answered. */
  revision = 0
  /** When the first request was sent. */
  begunAt: number = Infinity
  /** Whether a process held the turn, or waited for it. */
  hasTurnQueue = false
  reservations: readonly Pair[] = []
  readonly fetches: Tasks = new Tasks()
  readonly #store: Store
  readonly #known = new Map<string, Stored>()
  readonly #requested = new Map<string, Promise<void>>()
  /** The requests that are not sent yet. The last still collects keys. */
  readonly #unsent: Request[] = []
  #first: Promise<void> | null = null

  constructor(store: Store) {
    this.#store = store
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
    const requested = this.#requested.get(key)
    if (requested !== undefined) return requested
    // A request that the server refuses would fail all calls that share it.
    const [bytes, maxBytes] = [Buffer.byteLength(key), Math.floor(this.#store.maxRequestBytes / 2)]
    if (bytes > maxBytes) {
      const message = `a key has ${bytes} bytes, which is more than half of maxRequestBytes`
      return Promise.reject(new TablesError('TOO_LARGE', message))
    }
    const maxKeys = Math.min(this.#store.maxTxnOps - OWN_GETS, FIRST_PAGE_ROWS)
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

  /** Resolves when `peek` knows the keys, which may be many. */
  async loadAll(keys: Iterable<string>): Promise<void> {
    const requests = new Set<Promise<void>>()
    await this.#store.pacer.each(keys, (key) => {
      if (!this.#known.has(key)) requests.add(this.load(key))
    })
    await Promise.all(requests)
  }

  scan(range: Range, options: ScanOptions): Promise<Stored[]> {
    const scanned = this.#scan(range, options)
    this.fetches.add(scanned)
    return scanned
  }

  /** The number of keys in the range. The server counts them without reading their values. */
  count(range: Range): Promise<number> {
    const counted = this.#count(range)
    this.fetches.add(counted)
    return counted
  }

  async #count(range: Range): Promise<number> {
    await this.open()
    const { count } = await this.#atRevision((at) =>
      this.#store.link.ask((etcd, options) =>
        etcd.range(range, { ...options, ...at, countOnly: true }),
      ),
    )
    return count
  }

  async #scan(range: Range, { limit, reverse }: ScanOptions): Promise<Stored[]> {
    await this.open()
    const { link, pacer } = this.#store
    // etcd reads the whole range for every page in descending order, so those are kept few.
    const isDescending = reverse && limit !== Infinity
    const order = isDescending ? 'descending' : 'ascending'
    const found: Stored[] = []
    let rest: { from: string | Uint8Array; to: string | Uint8Array } = range
    for (let rows = isDescending ? MAX_PAGE_ROWS : FIRST_PAGE_ROWS; ;) {
      const page = { order, limit: Math.min(rows, limit - found.length) } as const
      const { pairs, more } = await this.#atRevision((at) =>
        link.ask((etcd, options) => etcd.range(rest, { ...options, ...at, ...page })),
      )
      let bytes = 0
      await pacer.each(pairs, (pair) => {
        bytes += pair.key.length + pair.value.length
        found.push(this.#rememberFound(pair))
      })
      const last = pairs.at(-1)
      if (!more || last === undefined || found.length === limit) break
      rest = isDescending
        ? { ...range, to: last.key }
        : { ...range, from: Buffer.concat([last.key, Buffer.of(0)]) }
      rows = Math.min(Math.ceil((pairs.length * PAGE_BYTES) / bytes), MAX_PAGE_ROWS)
      await pacer.rest()
    }
    return reverse && !isDescending ? found.reverse() : found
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
    if (this.#first === null) return await (this.#first = this.#fetchFirst(keys))
    await this.#first
    const { results } = await this.#atRevision((at) =>
      this.#store.link.txn({ success: keys.map((get) => ({ get, ...at })) }),
    )
    keys.forEach((key, at) => this.#remember(key, results[at]?.[0]))
  }

  async #fetchFirst(wanted: readonly string[]): Promise<void> {
    const { link, layout, clock } = this.#store
    this.begunAt = clock.now()
    const keys = wanted.includes(layout.catalog) ? wanted : [...wanted, layout.catalog]
    const success: Operation[] = keys.map((get) => ({ get }))
    success.push(
      { get: { prefix: layout.reservations }, limit: MAX_RESERVATIONS },
      { get: { prefix: `${layout.locks}${TURN_LOCK}/` }, limit: 1, keysOnly: true },
    )
    const { results, revision } = await link.txn({ success })
    this.revision = revision
    this.reservations = results.at(-2) ?? []
    this.hasTurnQueue = results.at(-1)?.length === 1
    keys.forEach((key, at) => this.#remember(key, results[at]?.[0]))
  }

  /** Any member that has the revision can answer. After a failover, one may have to catch up first. */
  async #atRevision<Answer>(
    read: (at: { revision: number; serializable: boolean }) => Promise<Answer>,
  ): Promise<Answer> {
    const { revision } = this
    try {
      return await read({ revision, serializable: true })
    } catch (error) {
      if (!hasMessage(error, /future revision$/)) throw error
      return await read({ revision, serializable: false })
    }
  }

  #rememberFound(pair: Pair): Stored {
    if (isUtf8(pair.key)) return this.#remember(toKeyText(pair.key), pair)
    return { ...toStored(toText(pair.key), pair), keyBytes: pair.key }
  }

  #remember(key: string, pair: Pair | undefined): Stored {
    const stored = toStored(key, pair)
    this.#known.set(key, stored)
    return stored
  }
}

function toStored(key: string, pair: Pair | undefined): Stored {
  return {
    key,
    value: pair && toText(pair.value),
    modRevision: pair?.modRevision ?? 0,
    version: pair?.version ?? 0,
    hasLease: pair !== undefined && pair.lease !== 0n,
  }
}
