/** Fetches snapshot data, directly from an embedded member if possible and by RPC otherwise. */
import type { CallOptions, EtcdClient, Operation } from '@coracle/etcd-client'
import { hasMessage } from '@coracle/etcd-client/internal'
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import { prefixRange, type Range, successor } from '../format/keys.ts'
import type { PrefetchedRanges } from './prefetched-ranges.ts'
import type { Store } from './store.ts'
import { type Stored, toFound, toStored } from './stored.ts'

export interface ScanOptions {
  readonly limit: number
  readonly reverse: boolean
}

export interface SnapshotOptions {
  /**
   * If true, the snapshot is read from one member without a quorum, and may miss recent commits by
   * other processes.
   */
  readonly isLocal?: boolean
  /**
   * A revision known to include all writes acknowledged before the query started. A member that has
   * reached this revision can serve the query without contacting a quorum.
   */
  readonly latest?: number
  /**
   * Whether the snapshot is for transactions. If so, the first read also fetches the advisory
   * locks.
   */
  readonly isForCommit?: boolean
}

export interface InitialRead {
  readonly revision: number
  /** One result per requested key. */
  readonly stored: readonly Stored[]
  readonly reservations: readonly Stored[]
  readonly hasLockQueue: boolean
}

/**
 * The part of a range that remains to be read. A bound is a byte array if the previous page ended
 * with a key that is not valid UTF-8.
 */
type Rest = { readonly from: string | Uint8Array; readonly to: string | Uint8Array }
type At = { readonly revision: number; readonly serializable: boolean }

/**
 * Number of rows in the first page of a range read. Later pages are sized from the average row
 * size. Pages are small because decoding them blocks the event loop.
 */
export const FIRST_PAGE_ROWS = 250
const MAX_PAGE_ROWS = 1_000
const PAGE_BYTES = 1 << 20
const MAX_RESERVATIONS = 100
const NO_CONTENTION = { reservations: [], hasLockQueue: false }
const WITHOUT_LEADER: CallOptions = { metadata: { hasleader: 'false' } }

export class Source {
  readonly #store: Store
  readonly #options: SnapshotOptions
  #prefetched: PrefetchedRanges | null = null

  constructor(store: Store, options: SnapshotOptions) {
    this.#store = store
    this.#options = options
  }

  /** Synchronous version of `begin`. Returns null if the fast path is unavailable. */
  tryBeginSync(keys: readonly string[]): InitialRead | null {
    const { directReader } = this.#store
    const mustWait = this.#options.isForCommit || directReader.isSpent
    const revision = mustWait ? null : directReader.findRevision(this.#minRevision())
    const stored = revision === null ? null : directReader.get(keys, revision)
    return stored && { revision: revision as number, stored, ...NO_CONTENTION }
  }

  /** Synchronous version of `get`. Returns null if the fast path is unavailable. */
  tryGetSync(keys: readonly string[], revision: number): Stored[] | null {
    const { directReader } = this.#store
    return directReader.isSpent ? null : directReader.get(keys, revision)
  }

  /** Performs the snapshot's first read, which determines its revision. */
  async begin(keys: readonly string[], ranges: PrefetchedRanges | null): Promise<InitialRead> {
    this.#prefetched = ranges
    const { directReader, link } = this.#store
    const { isLocal = false } = this.#options
    const { lastCommit } = link
    const revision =
      directReader.findRevision(this.#minRevision()) ?? (await directReader.catchUp())
    if (revision !== null) return await this.#beginAt(revision, keys)
    const local = isLocal ? await this.#requestInitialRead(keys, true) : null
    return local && local.revision >= lastCommit
      ? local
      : await this.#requestInitialRead(keys, false)
  }

  async get(keys: readonly string[], revision: number): Promise<Stored[]> {
    const stored = this.#store.directReader.get(keys, revision)
    if (stored !== null) return stored
    const { results } = await this.#requestAt(revision, (etcd, at, options) =>
      etcd.txn({ success: keys.map((get) => ({ get, ...at })) }, options),
    )
    return keys.map((key, at) => toStored(key, results[at]?.[0]))
  }

  async scan(range: Range, { limit, reverse }: ScanOptions, revision: number): Promise<Stored[]> {
    const first = toFirstPage({ limit, reverse })
    const isDescending = first.reverse
    const found: Stored[] = []
    let rest: Rest = range
    for (let rows = first.limit; ;) {
      const wanted = { limit: Math.min(rows, limit - found.length), reverse: isDescending }
      const { page, more } = await this.#readPage(rest, wanted, revision)
      found.push(...page)
      const last = page.at(-1)
      if (!more || last === undefined || found.length === limit) break
      rest = isDescending
        ? { ...range, to: last.keyBytes ?? last.key }
        : { ...range, from: after(last) }
      const bytes = page.reduce((sum, { key, value = '' }) => sum + key.length + value.length, 0)
      rows = Math.min(Math.ceil((page.length * PAGE_BYTES) / bytes), MAX_PAGE_ROWS)
      await this.#store.pacer.yield()
    }
    return reverse && !isDescending ? found.reverse() : found
  }

  async count(range: Range, revision: number): Promise<number> {
    const { count } =
      this.#prefetched?.find(range, 'count') ??
      (await this.#requestAt(revision, (etcd, at, options) =>
        etcd.range(range, { ...options, ...at, countOnly: true }),
      ))
    return count
  }

  /** Returns the oldest revision that is fresh enough for this snapshot. */
  #minRevision(): number {
    const { isLocal, latest = Infinity } = this.#options
    return isLocal ? this.#store.link.lastCommit : latest
  }

  async #beginAt(revision: number, keys: readonly string[]): Promise<InitialRead> {
    const stored = await this.get(keys, revision)
    if (!this.#options.isForCommit) return { revision, stored, ...NO_CONTENTION }
    const [reservations = [], queue = []] = await Promise.all(
      this.#listContentionRanges().map(({ range, limit }) =>
        this.scan(range, { limit, reverse: false }, revision),
      ),
    )
    return { revision, stored, reservations, hasLockQueue: queue.length > 0 }
  }

  async #requestInitialRead(keys: readonly string[], serializable: boolean): Promise<InitialRead> {
    const contentionRanges = this.#options.isForCommit ? this.#listContentionRanges() : []
    const success: Operation[] = [
      ...keys.map((get) => ({ get, serializable })),
      ...contentionRanges.map(({ range, limit }) => ({ get: range, limit, serializable })),
      ...(this.#prefetched?.toOperations(serializable) ?? []),
    ]
    const outcome = await this.#request(serializable, (etcd, options) =>
      etcd.txn({ success }, options),
    )
    this.#prefetched?.save(outcome)
    const { results, revision } = outcome
    const [reservations = [], queue = []] = this.#options.isForCommit
      ? results.slice(keys.length)
      : []
    return {
      revision,
      stored: keys.map((key, at) => toStored(key, results[at]?.[0])),
      reservations: reservations.map(toFound),
      hasLockQueue: queue.length > 0,
    }
  }

  /** Returns the key ranges in which advisory locks are stored. */
  #listContentionRanges(): { readonly range: Range; readonly limit: number }[] {
    const { reservations, locks } = this.#store.layout
    return [
      { range: prefixRange(reservations), limit: MAX_RESERVATIONS },
      { range: prefixRange(`${locks}${TablesLayout.TURN_LOCK}/`), limit: 1 },
    ]
  }

  async #readPage(
    { from, to }: Rest,
    { limit, reverse }: ScanOptions,
    revision: number,
  ): Promise<{ readonly page: Stored[]; readonly more: boolean }> {
    const { directReader, pacer, clock } = this.#store
    const isText = typeof from === 'string' && typeof to === 'string'
    if (directReader.isSpent) await clock.nextTurn()
    const page = isText ? directReader.scan({ from, to, limit, reverse }, revision) : null
    if (page !== null) return { page, more: page.length === limit }
    const order = reverse ? 'descending' : 'ascending'
    const prefetched = isText ? this.#prefetched?.find({ from, to }, { limit, reverse }) : undefined
    const { pairs, more } =
      prefetched ??
      (await this.#requestAt(revision, (etcd, at, options) =>
        etcd.range({ from, to }, { ...options, ...at, order, limit }),
      ))
    return { page: await pacer.map(pairs, toFound), more }
  }

  /**
   * Reads at the given revision with a serializable request. If the member has not reached that
   * revision yet, for example after a failover, retries with a linearizable request.
   */
  async #requestAt<Result>(
    revision: number,
    read: (etcd: EtcdClient, at: At, options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    const request = (serializable: boolean): Promise<Result> =>
      this.#request(serializable, (etcd, options) =>
        read(etcd, { revision, serializable }, options),
      )
    try {
      return await request(true)
    } catch (error) {
      if (!hasMessage(error, /future revision$/)) throw error
      return await request(false)
    }
  }

  /**
   * Sends a read request. Local reads are excluded from outage detection, because they succeed even
   * when the cluster has no leader.
   */
  #request<Result>(
    serializable: boolean,
    send: (etcd: EtcdClient, options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    const { etcd, link, closed } = this.#store
    return serializable && this.#options.isLocal
      ? send(etcd, { ...WITHOUT_LEADER, signal: closed })
      : link.request(send)
  }
}

/** Returns the limit and sort direction for the first page of a scan. */
export function toFirstPage({ limit, reverse }: ScanOptions): ScanOptions {
  // Use large pages for descending scans, because etcd reads the entire range for each page.
  const isDescending = reverse && limit !== Infinity
  return {
    limit: Math.min(limit, isDescending ? MAX_PAGE_ROWS : FIRST_PAGE_ROWS),
    reverse: isDescending,
  }
}

function after({ key, keyBytes }: Stored): string | Uint8Array {
  return keyBytes === undefined ? successor(key) : Buffer.concat([keyBytes, Buffer.of(0)])
}
