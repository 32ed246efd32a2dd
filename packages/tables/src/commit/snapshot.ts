/** The database at one revision, read on demand. */
import { isUtf8 } from 'node:buffer'
import type { Operation, Pair } from '@coracle/etcd-client'
import { hasMessage, TablesError } from '../base/errors.ts'
import { type Deferred, deferred, Tasks } from '../base/waiting.ts'
import { toText } from '../format/bytes.ts'
import type { Range } from '../format/keys.ts'
import { TURN_LOCK } from '../format/layout.ts'
import type { Store } from './store.ts'

export interface Stored {
  readonly key: string
  /** Undefined if the key is missing; its `modRevision` is then 0. */
  readonly value: string | undefined
  readonly modRevision: number
  readonly hasLease: boolean
  /** Only of a key that is not UTF-8. Its `key` is for messages: the server knows it by these bytes. */
  readonly keyBytes?: Uint8Array
}

export interface ScanOptions {
  readonly limit: number
  readonly reverse: boolean
}

const PAGE_SIZE = 1_000
const MAX_RESERVATIONS = 100

/**
 * The first request is linearizable and fixes the revision. So a snapshot includes every commit that
 * was acknowledged before it began, and a transaction that only reads needs no validation.
 *
 * The keys that are asked for in one turn of the event loop are fetched in one request.
 */
export class Snapshot {
  /** 0 until the first request is answered. */
  revision = 0
  /** Whether a process held the turn, or waited for it. */
  hasTurnQueue = false
  reservations: readonly Pair[] = []
  readonly fetches: Tasks = new Tasks()
  readonly #store: Store
  readonly #known = new Map<string, Stored>()
  readonly #requested = new Map<string, Promise<void>>()
  /** The request that is still collecting keys. */
  #next: (Deferred<void> & { readonly keys: string[]; bytes: number }) | null = null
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
    // The first request also asks for the catalog, the queue of the turn and the reservations.
    const maxKeys = this.#store.maxTxnOps - 3
    if (
      this.#next === null ||
      this.#next.keys.length === maxKeys ||
      this.#next.bytes + bytes > maxBytes
    ) {
      const next = (this.#next = { ...deferred(), keys: [], bytes: 0 })
      this.fetches.add(next.promise)
      process.nextTick(() => {
        if (this.#next === next) this.#next = null
        this.#fetch(next.keys).then(next.resolve, next.reject)
      })
    }
    this.#next.keys.push(key)
    this.#next.bytes += bytes
    this.#requested.set(key, this.#next.promise)
    return this.#next.promise
  }

  scan(range: Range, options: ScanOptions): Promise<Stored[]> {
    const scanned = this.#scan(range, options)
    this.fetches.add(scanned)
    return scanned
  }

  async #scan(range: Range, { limit, reverse }: ScanOptions): Promise<Stored[]> {
    await this.open()
    const { etcd, closed: signal } = this.#store
    const pairs = await this.#atRevision(async (at) => {
      if (limit !== Infinity) {
        const order = reverse ? 'descending' : 'ascending'
        return (await etcd.range(range, { ...at, limit, order, signal })).pairs
      }
      const all: Pair[] = []
      for await (const page of etcd.pages(range, { ...at, pageSize: PAGE_SIZE, signal }))
        all.push(...page.pairs)
      return reverse ? all.reverse() : all
    })
    return pairs.map((pair) =>
      isUtf8(pair.key)
        ? this.#remember(Buffer.from(pair.key).toString(), pair)
        : { ...toStored(toText(pair.key), pair), keyBytes: pair.key },
    )
  }

  async #fetch(keys: readonly string[]): Promise<void> {
    if (this.#first === null) return await (this.#first = this.#fetchFirst(keys))
    await this.#first
    const { etcd, closed: signal } = this.#store
    const { results } = await this.#atRevision((at) =>
      etcd.txn({ success: keys.map((get) => ({ get, ...at })) }, { signal }),
    )
    keys.forEach((key, at) => this.#remember(key, results[at]?.[0]))
  }

  async #fetchFirst(wanted: readonly string[]): Promise<void> {
    const { etcd, layout, closed: signal } = this.#store
    const keys = wanted.includes(layout.catalog) ? wanted : [...wanted, layout.catalog]
    const success: Operation[] = keys.map((get) => ({ get }))
    success.push(
      { get: { prefix: layout.reservations }, limit: MAX_RESERVATIONS },
      { get: { prefix: `${layout.locks}${TURN_LOCK}/` }, limit: 1, keysOnly: true },
    )
    const { results, revision } = await etcd.txn({ success }, { signal })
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
    hasLease: pair !== undefined && pair.lease !== 0n,
  }
}
