/** A single execution of a callback, with its read set, write set and outcome. */
import { TablesError } from '../base/errors.ts'
import { compareKeys, contains, type Range, successor } from '../format/keys.ts'
import { type ScanOptions, Snapshot, type Stored } from './snapshot.ts'
import type { Store } from './store.ts'

/** A write set, which maps each key to its new value, or to undefined for a delete. */
export type Writes = ReadonlyMap<string, string | undefined>

export type Found = [key: string, value: string]

export interface Scan {
  /** The key range that was actually read. A limit can make it smaller than the requested range. */
  readonly range: Range
  /** The key-value pairs that the snapshot contains in `range`, in ascending order. */
  readonly stored: readonly Stored[]
  /**
   * The result of a count query, for which `stored` is empty. Undefined for a normal range read.
   */
  readonly count?: Count
}

interface Count {
  /** Keys in the range that had uncommitted writes at the time of the count. */
  readonly written: readonly string[]
  /** Number of keys in the range, not counting keys with uncommitted writes. */
  readonly others: number
}

export type AttemptCallback = (attempt: Attempt) => unknown

/**
 * The outcome of a transaction attempt that was aborted internally. The callback's return value or
 * exception is discarded.
 */
export type Invalidated =
  /** A read failed. */
  | { readonly type: 'failed'; readonly error: unknown }
  /** The transaction cannot run yet. It is retried when the promise resolves. */
  | { readonly type: 'postponed'; readonly until: Promise<unknown>; readonly cause?: unknown }

export type Outcome =
  | { readonly type: 'returned'; readonly value: unknown }
  | { readonly type: 'threw'; readonly error: unknown }
  | Invalidated

/**
 * Thrown when a range read finds a key that is not valid UTF-8. Conflict detection does not support
 * such keys.
 */
export class BinaryKeyError extends TablesError {
  readonly stored: Stored

  constructor(stored: Stored) {
    super('UNREADABLE', `the key ${stored.key} is not UTF-8`)
    this.stored = stored
  }
}

const NO_WRITES: Writes = new Map()
/** The scans that return the first and last keys of a range. */
export const ENDS: readonly ScanOptions[] = [false, true].map((reverse) => ({ limit: 1, reverse }))

/**
 * One execution of a transaction or query callback. It reads from a snapshot, and also sees the
 * uncommitted writes of earlier transactions in the same batch.
 */
export class Attempt {
  readonly store: Store
  /** The write set. It is cleared if the attempt fails. */
  readonly writes: Map<string, string | undefined> = new Map()
  /**
   * The wall-clock time used to decide whether rows have expired. It must be captured before the
   * snapshot is taken. Otherwise, a row whose expiry was extended just after the snapshot could
   * wrongly appear expired.
   */
  readonly date: number
  /**
   * Whether to track the keys that are read. False for a top-level `read`, because only commits and
   * live queries use the read set.
   */
  needsReadSet = true
  #validUntil = Infinity
  readonly #reads = new Map<string, string | undefined>()
  readonly #covered = new Map<string, string | undefined>()
  readonly #creations = new Map<string, number>()
  #scans: Scan[] = []
  readonly #call: Promise<unknown> | undefined
  #snapshot: Snapshot
  #earlier: Writes
  #outcome: Outcome | null = null
  #invalidated: Invalidated | null = null
  #rollbackReason: Error | null = null

  constructor(
    store: Store,
    snapshot: Snapshot,
    call?: Promise<unknown>,
    earlier: Writes = NO_WRITES,
  ) {
    this.#call = call
    this.store = store
    this.date = store.clock.date()
    this.#snapshot = snapshot
    this.#earlier = earlier
    snapshot.attempts++
  }

  get snapshot(): Snapshot {
    return this.#snapshot
  }

  /** The read set: each key that was read, and its value at the start of the attempt. */
  get reads(): Writes {
    return this.#reads
  }

  get scans(): readonly Scan[] {
    return this.#scans
  }

  /** The earliest expiry time of any row that was read. */
  get validUntil(): number {
    return this.#validUntil
  }

  /** The attempt's outcome, or null while the callback is running. */
  get outcome(): Outcome | null {
    return this.#outcome
  }

  get isInvalidated(): boolean {
    return this.#invalidated !== null
  }

  /** Resolves when the `transaction` or `read` call settles, including all retries. */
  get callSettled(): Promise<unknown> {
    return Promise.allSettled([this.#call])
  }

  /**
   * An error that must fail the transaction even though its callback succeeded, such as a write
   * made after the callback returned.
   */
  get rollbackReason(): Error | null {
    return this.#outcome?.type === 'returned' ? this.#rollbackReason : null
  }

  /**
   * Whether the attempt must be part of a commit. This is the case if it wrote data, or may have
   * read uncommitted writes from its batch.
   */
  get needsCommit(): boolean {
    return this.writes.size > 0 || this.#earlier.size > 0
  }

  /** Runs the callback and records its outcome. Never rejects. */
  async run(body: AttemptCallback): Promise<Outcome> {
    let outcome: Outcome
    try {
      outcome = { type: 'returned', value: await body(this) }
    } catch (error) {
      outcome = { type: 'threw', error }
    }
    this.#outcome = this.#invalidated ?? outcome
    if (this.#outcome.type !== 'returned') this.writes.clear()
    return this.#outcome
  }

  markRollbackOnly(reason: Error): void {
    this.#rollbackReason ??= reason
  }

  /**
   * Discards this attempt and retries the call once the `until` promise resolves. If the promise
   * rejects, the call fails. If the call times out first, `cause` becomes the cause of the timeout
   * error.
   */
  postpone(until: Promise<unknown>, cause?: unknown): void {
    this.#invalidated ??= { type: 'postponed', until, cause }
  }

  /**
   * Whether an expiry time is in the past, as of the start of the attempt. A future expiry time is
   * recorded in `validUntil`, because the attempt's result becomes stale at that time.
   */
  hasPassed(date: number): boolean {
    if (date > this.date) this.#validUntil = Math.min(this.#validUntil, date)
    return date <= this.date
  }

  async get(key: string): Promise<string | undefined> {
    if (!this.#isCached(key)) await this.#read(this.#snapshot.load(key))
    return this.#record(key)
  }

  async getAll(keys: readonly string[]): Promise<(string | undefined)[]> {
    await this.load(keys)
    return await this.store.pacer.mapKeys(keys, (key) => this.#record(key))
  }

  /**
   * Like `getAll`, for keys whose relevant changes also fail the commit condition of a range that
   * the attempt has read. The keys need no conditions of their own, so their number is unlimited.
   */
  async getCovered(keys: readonly string[]): Promise<(string | undefined)[]> {
    await this.load(keys)
    if (this.needsReadSet) for (const key of keys) this.#covered.set(key, this.peek(key))
    return keys.map((key) => this.peek(key))
  }

  /**
   * Reads a key that is not part of a table, such as a lock key, and returns its create revision.
   * Returns 0 if the key does not exist.
   */
  async getCreation(key: string): Promise<number> {
    await this.get(key)
    const { createRevision } = this.#snapshot.peek(key) as Stored
    this.#creations.set(key, createRevision)
    return createRevision
  }

  /** Prefetches keys for `peek` without adding them to the read set. */
  async load(keys: readonly string[]): Promise<void> {
    const missing = keys.filter((key) => !this.#isCached(key))
    if (missing.length > 0 && !this.#snapshot.tryLoadSync(missing))
      await this.#read(this.#snapshot.loadAll(missing))
  }

  /** Returns a cached value without adding the key to the read set. */
  peek(key: string): string | undefined {
    return this.#earlier.has(key) ? this.#earlier.get(key) : this.#snapshot.peek(key)?.value
  }

  /**
   * Reads a key range, including the transaction's uncommitted writes (`own`). Rejects with a
   * {@link BinaryKeyError} if a key is not valid UTF-8.
   */
  async scan(range: Range, options: ScanOptions, own: Writes = NO_WRITES): Promise<Found[]> {
    const { limit, reverse } = options
    if (limit === 0 || compareKeys(range.from, range.to) >= 0) return []
    const written = this.#findWritten(range, own)
    // Fetch more keys than the limit, because uncommitted deletes may remove some from the result.
    const stored = await this.#read(
      this.#snapshot.scan(range, { limit: limit + written.size, reverse }),
    )
    const found = await this.#merge(stored, written, options)
    if (!this.needsReadSet) return found
    const last = found[limit - 1]?.[0]
    const seen =
      last === undefined
        ? range
        : { ...range, ...(reverse ? { from: last } : { to: successor(last) }) }
    const within = stored.slice(0, stored.findLastIndex(({ key }) => contains(seen, key)) + 1)
    if (this.#outcome === null)
      this.#scans.push({ range: seen, stored: reverse ? within.reverse() : within })
    return found
  }

  /** Counts the keys in a range, including the transaction's uncommitted writes (`own`). */
  async count(range: Range, own: Writes = NO_WRITES): Promise<number> {
    if (compareKeys(range.from, range.to) >= 0) return 0
    const writes = this.#findWritten(range, own)
    const written = [...writes.keys()]
    const others = await this.#read(countOthers(this.#snapshot, range, written))
    if (this.#outcome === null) this.#scans.push({ range, stored: [], count: { written, others } })
    return others + written.filter((key) => writes.get(key) !== undefined).length
  }

  /**
   * Returns the first and last stored keys of a range in key order, with the uncommitted writes in
   * that range applied. The keys are not added to the read set.
   */
  async sampleKeys(range: Range, own: Writes): Promise<string[]> {
    if (compareKeys(range.from, range.to) >= 0) return []
    const written = this.#findWritten(range, own)
    const ends = await this.#read(Promise.all(ENDS.map((end) => this.#snapshot.scan(range, end))))
    const keys = new Set(ends.flat().map(({ key }) => key))
    for (const [key, value] of written)
      if (value === undefined) keys.delete(key)
      else keys.add(key)
    return [...keys].toSorted(compareKeys)
  }

  /**
   * Replaces each count query in the read set with a range read of up to `limit` keys. The commit
   * can then check each key for conflicts.
   */
  async listCounted(limit: number): Promise<void> {
    this.#scans = await Promise.all(
      this.#scans.map(async (scan) => {
        if (scan.count === undefined) return scan
        const { range } = scan
        return { range, stored: await this.#snapshot.scan(range, { limit, reverse: false }) }
      }),
    )
  }

  dependsOn(key: string): boolean {
    return this.#reads.has(key) || this.hasScanned(key)
  }

  hasScanned(key: string): boolean {
    return this.#scans.some(({ range }) => contains(range, key))
  }

  /**
   * Checks whether the data that this attempt read is unchanged in a newer snapshot. If so,
   * switches to that snapshot and returns true, and the callback does not have to run again.
   */
  async moveTo(snapshot: Snapshot): Promise<boolean> {
    if ([...this.#earlier.keys()].some((key) => this.hasScanned(key))) return false
    snapshot.isShared = true
    const [scans] = await Promise.all([
      Promise.all(this.#scans.map((scan) => repeatScan(snapshot, scan))),
      snapshot.loadAll(this.#reads.keys()),
      snapshot.loadAll(this.#covered.keys()),
    ])
    if (hasCatalogChanged(this.store, this.#snapshot, snapshot)) return false
    for (const reads of [this.#reads, this.#covered])
      for (const [key, value] of reads) if (snapshot.peek(key)?.value !== value) return false
    for (const [key, creation] of this.#creations)
      if (snapshot.peek(key)?.createRevision !== creation) return false
    if (!scans.every((scan, at) => haveSameResult(scan, this.#scans[at] as Scan))) return false
    if (this.store.clock.date() >= this.#validUntil) return false
    this.#snapshot = snapshot
    this.#earlier = NO_WRITES
    this.#scans = scans
    return true
  }

  /** Drops the reference to the snapshot so that its row cache can be garbage-collected. */
  releaseSnapshot(): void {
    this.#snapshot = new Snapshot(this.store)
  }

  async #merge(
    stored: readonly Stored[],
    written: Writes,
    { limit, reverse }: ScanOptions,
  ): Promise<Found[]> {
    const compare = (a: string, b: string): number => compareKeys(a, b) * (reverse ? -1 : 1)
    // Sort in reverse, so that `pop` returns the next key.
    const unmerged = [...written.keys()].sort((a, b) => compare(b, a))
    const found: Found[] = []
    const add = (key: string, value = written.get(key)): void => {
      if (value !== undefined && found.length < limit) found.push([key, value])
    }
    await this.store.pacer.mapKeys(stored, (each) => {
      if (each.keyBytes !== undefined) throw new BinaryKeyError(each)
      while (unmerged.length > 0 && compare(unmerged.at(-1) as string, each.key) <= 0)
        add(unmerged.pop() as string)
      if (!written.has(each.key)) add(each.key, each.value)
    })
    for (const key of unmerged.reverse()) add(key)
    return found
  }

  #findWritten(range: Range, own: Writes): Writes {
    if (this.#earlier.size + own.size === 0) return NO_WRITES
    const written = new Map<string, string | undefined>()
    for (const writes of [this.#earlier, own])
      for (const [key, value] of writes) if (contains(range, key)) written.set(key, value)
    return written
  }

  #isCached(key: string): boolean {
    return this.#earlier.has(key) || this.#snapshot.peek(key) !== undefined
  }

  #record(key: string): string | undefined {
    const value = this.peek(key)
    if (this.needsReadSet && this.#outcome === null) this.#reads.set(key, value)
    return value
  }

  async #read<Result>(reading: Promise<Result>): Promise<Result> {
    try {
      return await reading
    } catch (error) {
      this.#invalidated ??= { type: 'failed', error }
      throw error
    }
  }
}

export function isInvalidated(outcome: Outcome): outcome is Invalidated {
  return outcome.type === 'failed' || outcome.type === 'postponed'
}

async function repeatScan(snapshot: Snapshot, { range, stored, count }: Scan): Promise<Scan> {
  if (count === undefined) {
    const limit = stored.length + 1
    return { range, stored: await snapshot.scan(range, { limit, reverse: false }) }
  }
  const { written } = count
  return { range, stored, count: { written, others: await countOthers(snapshot, range, written) } }
}

async function countOthers(
  snapshot: Snapshot,
  range: Range,
  written: readonly string[],
): Promise<number> {
  const [all] = await Promise.all([snapshot.count(range), snapshot.loadAll(written)])
  return all - written.filter((key) => snapshot.peek(key)?.value !== undefined).length
}

/**
 * Whether the index catalog changed between two snapshots. This needs a separate check, because the
 * expiry logic reads the catalog without adding it to the read set.
 */
function hasCatalogChanged({ layout }: Store, ...snapshots: [Snapshot, Snapshot]): boolean {
  const [a, b] = snapshots.map((each) => each.peek(layout.catalog))
  return a !== undefined && b !== undefined && a.value !== b.value
}

function haveSameResult(a: Scan, b: Scan): boolean {
  return a.count?.others === b.count?.others && areEqual(a.stored, b.stored)
}

function areEqual(a: readonly Stored[], b: readonly Stored[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ key, value }, at) => key === b[at]?.key && value === b[at].value)
  )
}
