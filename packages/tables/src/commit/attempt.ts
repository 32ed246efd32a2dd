/** A single execution of a callback, with its read set, write set and outcome. */
import { TablesError } from '../base/errors.ts'
import { compareKeys, contains, type Range, successor } from '../format/keys.ts'
import { type ScanOptions, Snapshot, type Stored } from './snapshot.ts'
import type { Store } from './store.ts'

/** New values by key. Undefined represents a deletion. */
export type Writes = ReadonlyMap<string, string | undefined>

export type Found = [key: string, value: string]

export interface Scan {
  /** The subrange that the result depends on. */
  readonly range: Range
  /** The snapshot's keys in that range, in ascending order. */
  readonly stored: readonly Stored[]
  /** Set for count queries, which fetch no keys and leave `stored` empty. */
  readonly count?: Count
}

interface Count {
  /** Keys in the range that had uncommitted writes when it was counted. */
  readonly written: readonly string[]
  /** Number of snapshot keys in the range, excluding the keys in `written`. */
  readonly others: number
}

export type AttemptCallback = (attempt: Attempt) => unknown

/** Outcomes that invalidate the attempt, regardless of the callback's result. */
export type Invalidated =
  /** A read failed. */
  | { readonly type: 'failed'; readonly error: unknown }
  /** The attempt must be retried once `until` resolves. */
  | { readonly type: 'postponed'; readonly until: Promise<unknown>; readonly cause?: unknown }

export type Outcome =
  | { readonly type: 'returned'; readonly value: unknown }
  | { readonly type: 'threw'; readonly error: unknown }
  | Invalidated

/** Thrown when a scan finds a non-UTF-8 key, which a commit could not validate. */
export class BinaryKeyError extends TablesError {
  readonly stored: Stored

  constructor(stored: Stored) {
    super('UNREADABLE', `the key ${stored.key} is not UTF-8`)
    this.stored = stored
  }
}

const NO_WRITES: Writes = new Map()

/** Reads from the snapshot, overlaid with the writes of earlier transactions in the same batch. */
export class Attempt {
  readonly store: Store
  /** The write set. Cleared unless the callback returns normally. */
  readonly writes: Map<string, string | undefined> = new Map()
  /**
   * Wall-clock time for expiry checks. It must be read before the snapshot is taken. Otherwise a
   * row that is renewed just after the snapshot could appear expired.
   */
  readonly date: number
  /** False for a top-level `read`, which is neither validated by a commit nor watched. */
  needsReadSet = true
  #validUntil = Infinity
  readonly #reads = new Map<string, string | undefined>()
  readonly #creations = new Map<string, number>()
  #scans: Scan[] = []
  readonly #call: Promise<unknown> | undefined
  #snapshot: Snapshot
  #earlier: Writes
  #outcome: Outcome | null = null
  #invalidated: Invalidated | null = null
  #refusal: Error | null = null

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

  /** The read set, with the values seen before this attempt's own writes. */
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

  /** Null while the callback is running. */
  get outcome(): Outcome | null {
    return this.#outcome
  }

  get isInvalidated(): boolean {
    return this.#invalidated !== null
  }

  /** Resolves when the user's call settles. */
  get callEnded(): Promise<unknown> {
    return Promise.allSettled([this.#call])
  }

  /** An error that prevents the commit. It can be set at any time after the callback returns. */
  get refusal(): Error | null {
    return this.#outcome?.type === 'returned' ? this.#refusal : null
  }

  /** False if the attempt wrote nothing and read only committed data. */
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

  refuse(reason: Error): void {
    this.#refusal ??= reason
  }

  /**
   * Retries the call when `until` resolves, or fails it if `until` rejects. `cause` is reported if
   * the call times out.
   */
  postpone(until: Promise<unknown>, cause?: unknown): void {
    this.#invalidated ??= { type: 'postponed', until, cause }
  }

  /**
   * Returns true if `date` had passed when the attempt started. Otherwise, records that the
   * attempt's result becomes stale at `date`.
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
   * Returns the create revision of a key outside the database prefix, or 0 if it does not exist.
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
   * Scans a range, overlaid with the uncommitted writes in `own`. Rejects with a
   * {@link BinaryKeyError} on a non-UTF-8 key.
   */
  async scan(range: Range, options: ScanOptions, own: Writes = NO_WRITES): Promise<Found[]> {
    const { limit, reverse } = options
    if (limit === 0 || compareKeys(range.from, range.to) >= 0) return []
    const written = this.#findWritten(range, own)
    // Fetch extra keys, because each uncommitted write may delete a stored key.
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

  /** Counts the keys in a range, taking the uncommitted writes in `own` into account. */
  async count(range: Range, own: Writes = NO_WRITES): Promise<number> {
    if (compareKeys(range.from, range.to) >= 0) return 0
    const writes = this.#findWritten(range, own)
    const written = [...writes.keys()]
    const others = await this.#read(countOthers(this.#snapshot, range, written))
    if (this.#outcome === null) this.#scans.push({ range, stored: [], count: { written, others } })
    return others + written.filter((key) => writes.get(key) !== undefined).length
  }

  /**
   * Fetches up to `limit` keys from each counted range, so that the commit can validate them
   * individually.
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
   * Revalidates the read set against a newer snapshot. If nothing changed, rebases the attempt onto
   * that snapshot and returns true, so the callback need not run again.
   */
  async moveTo(snapshot: Snapshot): Promise<boolean> {
    if ([...this.#earlier.keys()].some((key) => this.hasScanned(key))) return false
    const [scans] = await Promise.all([
      Promise.all(this.#scans.map((scan) => repeatScan(snapshot, scan))),
      snapshot.loadAll(this.#reads.keys()),
    ])
    if (haveOtherCatalogs(this.store, this.#snapshot, snapshot)) return false
    for (const [key, value] of this.#reads) if (snapshot.peek(key)?.value !== value) return false
    for (const [key, creation] of this.#creations)
      if (snapshot.peek(key)?.createRevision !== creation) return false
    if (!scans.every((scan, at) => haveSameResult(scan, this.#scans[at] as Scan))) return false
    if (this.store.clock.date() >= this.#validUntil) return false
    this.#snapshot = snapshot
    this.#earlier = NO_WRITES
    this.#scans = scans
    return true
  }

  /**
   * Releases the snapshot, so that a long-lived attempt does not retain rows cached by other calls.
   */
  leaveSnapshot(): void {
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
 * Compares catalogs explicitly, because expiry checks use the catalog without adding it to the read
 * set.
 */
function haveOtherCatalogs({ layout }: Store, ...snapshots: [Snapshot, Snapshot]): boolean {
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
