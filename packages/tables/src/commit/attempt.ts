/** One run of a body: what it has read, what it wants to write, and how it ended. */
import { TablesError } from '../base/errors.ts'
import { compareKeys, contains, type Range, successor } from '../format/keys.ts'
import { type ScanOptions, Snapshot, type Stored } from './snapshot.ts'
import type { Store } from './store.ts'

/** New values by key; undefined deletes. */
export type Writes = ReadonlyMap<string, string | undefined>

export type Found = [key: string, value: string]

export interface Scan {
  /** The part of the requested range on which the result depends. */
  readonly range: Range
  /** What the snapshot has there, in ascending order. */
  readonly stored: readonly Stored[]
  /** Of a count, which has not fetched the keys, so that `stored` is empty. */
  readonly count?: Count
}

interface Count {
  /** The keys of the range that were written before the count. */
  readonly written: readonly string[]
  /** How many other keys the snapshot has there. */
  readonly others: number
}

export type Body = (attempt: Attempt) => unknown

/** The attempt does not count, whatever its body made of that. */
export type Void =
  /** A read failed. */
  | { readonly type: 'failed'; readonly error: unknown }
  /** It needs something that is not there yet. */
  | { readonly type: 'postponed'; readonly until: Promise<unknown>; readonly cause?: unknown }

export type Outcome =
  | { readonly type: 'returned'; readonly value: unknown }
  | { readonly type: 'threw'; readonly error: unknown }
  | Void

/** A scan has met a key that is not UTF-8, which no commit could compare. */
export class BinaryKeyError extends TablesError {
  readonly stored: Stored

  constructor(stored: Stored) {
    super('UNREADABLE', `the key ${stored.key} is not UTF-8`)
    this.stored = stored
  }
}

const NO_WRITES: Writes = new Map()

/** An attempt reads the writes of the transactions before it in its batch, over the snapshot. */
export class Attempt {
  readonly store: Store
  /** Its draft fills these. They are empty again if the body does not return. */
  readonly writes: Map<string, string | undefined> = new Map()
  /**
   * The wall clock at its beginning, which is before its snapshot. By a later time, it might take a row for
   * expired that was extended in time.
   */
  readonly date: number
  #validUntil = Infinity
  readonly #reads = new Map<string, string | undefined>()
  readonly #creations = new Map<string, number>()
  #scans: Scan[] = []
  readonly #call: Promise<unknown> | undefined
  #snapshot: Snapshot
  #earlier: Writes
  #outcome: Outcome | null = null
  #void: Void | null = null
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
  }

  get snapshot(): Snapshot {
    return this.#snapshot
  }

  /** The value that each key had before this attempt's own writes. */
  get reads(): Writes {
    return this.#reads
  }

  get scans(): readonly Scan[] {
    return this.#scans
  }

  /** The time by the wall clock at which the first row expires that it has read. */
  get validUntil(): number {
    return this.#validUntil
  }

  /** Null while the body runs. */
  get outcome(): Outcome | null {
    return this.#outcome
  }

  get isVoid(): boolean {
    return this.#void !== null
  }

  /** Resolves when the caller has its answer. */
  get callEnded(): Promise<unknown> {
    return Promise.allSettled([this.#call])
  }

  /** Why a body that has returned must not commit. This can arise at any time after it has. */
  get refusal(): Error | null {
    return this.#outcome?.type === 'returned' ? this.#refusal : null
  }

  /** An attempt that writes nothing, and has seen only the snapshot, took place at its revision. */
  get needsCommit(): boolean {
    return this.writes.size > 0 || this.#earlier.size > 0
  }

  /** Never rejects. */
  async run(body: Body): Promise<Outcome> {
    let outcome: Outcome
    try {
      outcome = { type: 'returned', value: await body(this) }
    } catch (error) {
      outcome = { type: 'threw', error }
    }
    this.#outcome = this.#void ?? outcome
    if (this.#outcome.type !== 'returned') this.writes.clear()
    return this.#outcome
  }

  refuse(reason: Error): void {
    this.#refusal ??= reason
  }

  /** Makes the call run again when the promise has resolved, or reject as it does. A timeout tells the cause. */
  postpone(until: Promise<unknown>, cause?: unknown): void {
    this.#void ??= { type: 'postponed', until, cause }
  }

  /** Whether the time had come when the attempt began. If not, what it has read holds only until then. */
  hasPassed(date: number): boolean {
    if (date > this.date) this.#validUntil = Math.min(this.#validUntil, date)
    return date <= this.date
  }

  async get(key: string): Promise<string | undefined> {
    if (!this.#isAtHand(key)) await this.#read(this.#snapshot.load(key))
    return this.#record(key)
  }

  async getAll(keys: readonly string[]): Promise<(string | undefined)[]> {
    await this.load(keys)
    return await this.store.pacer.mapKeys(keys, (key) => this.#record(key))
  }

  /** The revision at which a key outside the database was created; 0 if it is missing. */
  async getCreation(key: string): Promise<number> {
    await this.get(key)
    const { createRevision } = this.#snapshot.peek(key) as Stored
    this.#creations.set(key, createRevision)
    return createRevision
  }

  /** Resolves when `peek` knows the keys. The commit does not depend on them. */
  async load(keys: readonly string[]): Promise<void> {
    const missing = keys.filter((key) => !this.#isAtHand(key))
    if (missing.length > 0 && !this.#snapshot.loadAtOnce(missing))
      await this.#read(this.#snapshot.loadAll(missing))
  }

  /** The value, if it is at hand. This is not recorded as a read. */
  peek(key: string): string | undefined {
    return this.#earlier.has(key) ? this.#earlier.get(key) : this.#snapshot.peek(key)?.value
  }

  /**
   * The keys of a range with their values, as they are after the writes `own`. Rejects with a
   * {@link BinaryKeyError} if it meets such a key.
   */
  async scan(range: Range, options: ScanOptions, own: Writes = NO_WRITES): Promise<Found[]> {
    const { limit, reverse } = options
    if (limit === 0 || compareKeys(range.from, range.to) >= 0) return []
    const written = this.#findWritten(range, own)
    // Each write may hide a stored key.
    const stored = await this.#read(
      this.#snapshot.scan(range, { limit: limit + written.size, reverse }),
    )
    const found = await this.#merge(stored, written, options)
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

  /** The number of keys in a range, as it is after the writes `own`. */
  async count(range: Range, own: Writes = NO_WRITES): Promise<number> {
    if (compareKeys(range.from, range.to) >= 0) return 0
    const writes = this.#findWritten(range, own)
    const written = [...writes.keys()]
    const others = await this.#read(countOthers(this.#snapshot, range, written))
    if (this.#outcome === null) this.#scans.push({ range, stored: [], count: { written, others } })
    return others + written.filter((key) => writes.get(key) !== undefined).length
  }

  /** Fetches up to `limit` keys of each range that was counted, for a commit that must compare them one by one. */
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
   * Whether the body would have read the same from a later snapshot. If so, the attempt counts as one
   * on that snapshot from now on, and the body need not run again.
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

  /** For an attempt that is kept for long: its snapshot also holds all that other calls have read there. */
  leaveSnapshot(): void {
    this.#snapshot = new Snapshot(this.store)
  }

  async #merge(
    stored: readonly Stored[],
    written: Writes,
    { limit, reverse }: ScanOptions,
  ): Promise<Found[]> {
    const compare = (a: string, b: string): number => compareKeys(a, b) * (reverse ? -1 : 1)
    // The next to come is at the end.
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

  #isAtHand(key: string): boolean {
    return this.#earlier.has(key) || this.#snapshot.peek(key) !== undefined
  }

  #record(key: string): string | undefined {
    const value = this.peek(key)
    if (this.#outcome === null) this.#reads.set(key, value)
    return value
  }

  async #read<Result>(reading: Promise<Result>): Promise<Result> {
    try {
      return await reading
    } catch (error) {
      this.#void ??= { type: 'failed', error }
      throw error
    }
  }
}

export function isVoid(outcome: Outcome): outcome is Void {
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

/** A body goes by the catalog of its snapshot, as for the expiry of rows, without recording it as a read. */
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
