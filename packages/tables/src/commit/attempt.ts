/** One run of a body: what it has read, what it wants to write, and how it ended. */
import { setImmediate } from 'node:timers/promises'
import { TablesError } from '../base/errors.ts'
import { compareKeys, contains, type Range, successor } from '../format/keys.ts'
import type { ScanOptions, Snapshot, Stored } from './snapshot.ts'

/** New values by key; undefined deletes. */
export type Writes = ReadonlyMap<string, string | undefined>

export interface Scan {
  /** The part of the requested range on which the result depends. */
  readonly range: Range
  /** What the snapshot has there, in ascending order. */
  readonly stored: readonly Stored[]
}

export type Body = (attempt: Attempt) => unknown

export type Outcome =
  | { readonly type: 'returned'; readonly value: unknown }
  | { readonly type: 'threw'; readonly error: unknown }
  /** A read failed. Whatever the body made of that does not count. */
  | { readonly type: 'failed'; readonly error: unknown }

/** A scan has met a key that is not UTF-8, which no commit could compare. */
export class BinaryKeyError extends TablesError {
  readonly stored: Stored

  constructor(stored: Stored) {
    super('UNREADABLE', `the key ${stored.key} is not UTF-8`)
    this.stored = stored
  }
}

const NO_WRITES: Writes = new Map()

/** A body sees its own writes, over those of the transactions before it in its batch, over the snapshot. */
export class Attempt {
  /** The value that each key had before this attempt's own writes. */
  readonly reads: Map<string, string | undefined> = new Map()
  readonly writes: Map<string, string | undefined> = new Map()
  scans: Scan[] = []
  snapshot: Snapshot
  /** The writes before it in its batch, which are not committed yet. */
  earlier: Writes
  /** Null while the body runs. */
  outcome: Outcome | null = null
  #failure: Outcome | null = null
  #openReads = 0

  constructor(snapshot: Snapshot, earlier: Writes = NO_WRITES) {
    this.snapshot = snapshot
    this.earlier = earlier
  }

  /** Never rejects. */
  async run(body: Body): Promise<Outcome> {
    let outcome: Outcome
    try {
      outcome = { type: 'returned', value: await body(this) }
    } catch (error) {
      outcome = { type: 'threw', error }
    }
    this.outcome = this.#failure ?? outcome
    if (this.outcome.type !== 'returned') this.writes.clear()
    return this.outcome
  }

  get(key: string): Promise<string | undefined> {
    return this.writes.has(key) ? Promise.resolve(this.writes.get(key)) : this.getBefore(key)
  }

  /** The value without this attempt's own writes. */
  async getBefore(key: string): Promise<string | undefined> {
    this.#checkRunning()
    const isEarlier = this.earlier.has(key)
    if (!isEarlier && this.snapshot.peek(key) === undefined)
      await this.#read(this.snapshot.load(key))
    const value = isEarlier ? this.earlier.get(key) : this.snapshot.peek(key)?.value
    if (this.outcome === null) this.reads.set(key, value)
    return value
  }

  /** The value, if it is at hand. This is not recorded as a read. */
  peek(key: string): string | undefined {
    if (this.writes.has(key)) return this.writes.get(key)
    return this.earlier.has(key) ? this.earlier.get(key) : this.snapshot.peek(key)?.value
  }

  /**
   * The keys of a range with their values. `own` stands for this attempt's writes. Rejects with a
   * {@link BinaryKeyError} if it meets such a key.
   */
  async scan(
    range: Range,
    { limit, reverse }: ScanOptions,
    own: Writes = this.writes,
  ): Promise<[key: string, value: string][]> {
    this.#checkRunning()
    if (limit === 0 || compareKeys(range.from, range.to) >= 0) return []
    const written = new Map([...this.earlier, ...own].filter(([key]) => contains(range, key)))
    // Each write may hide a stored key.
    const stored = await this.#read(
      this.snapshot.scan(range, { limit: limit + written.size, reverse }),
    )
    const binary = stored.find(({ keyBytes }) => keyBytes !== undefined)
    if (binary !== undefined) throw new BinaryKeyError(binary)
    const visible = [
      ...new Map([...stored.map(({ key, value }) => [key, value] as const), ...written]),
    ].filter((pair): pair is [string, string] => pair[1] !== undefined)
    if (written.size > 0)
      visible.sort(([a], [b]) => (reverse ? compareKeys(b, a) : compareKeys(a, b)))
    const found = visible.slice(0, limit)
    const last = found[limit - 1]?.[0]
    const seen =
      last === undefined
        ? range
        : { ...range, ...(reverse ? { from: last } : { to: successor(last) }) }
    const within = stored.filter(({ key }) => contains(seen, key))
    if (this.outcome === null)
      this.scans.push({ range: seen, stored: reverse ? within.reverse() : within })
    return found
  }

  set(key: string, value: string | undefined): void {
    this.#checkRunning()
    this.writes.set(key, value)
  }

  /** Resolves when the reads under way have ended, and the code that awaits them has run. */
  async finishReads(): Promise<void> {
    while (this.#openReads > 0) await this.snapshot.fetches.settled().then(() => setImmediate())
  }

  dependsOn(key: string): boolean {
    return this.reads.has(key) || this.hasScanned(key)
  }

  hasScanned(key: string): boolean {
    return this.scans.some(({ range }) => contains(range, key))
  }

  /**
   * Whether the body would have read the same from a later snapshot. If so, the attempt counts as one
   * on that snapshot from now on, and the body need not run again.
   */
  async moveTo(snapshot: Snapshot): Promise<boolean> {
    if ([...this.earlier.keys()].some((key) => this.hasScanned(key))) return false
    const [scans] = await Promise.all([
      Promise.all(
        this.scans.map(async ({ range, stored }) => ({
          range,
          stored: await snapshot.scan(range, { limit: stored.length + 1, reverse: false }),
        })),
      ),
      ...Array.from(this.reads.keys(), (key) => snapshot.load(key)),
    ])
    for (const [key, value] of this.reads) if (snapshot.peek(key)?.value !== value) return false
    if (!scans.every(({ stored }, at) => areEqual(stored, this.scans[at]?.stored ?? [])))
      return false
    this.snapshot = snapshot
    this.earlier = NO_WRITES
    this.scans = scans
    return true
  }

  async #read<Result>(reading: Promise<Result>): Promise<Result> {
    this.#openReads++
    try {
      return await reading
    } catch (error) {
      this.#failure ??= { type: 'failed', error }
      throw error
    } finally {
      this.#openReads--
    }
  }

  #checkRunning(): void {
    if (this.outcome !== null)
      throw new TypeError('the transaction has ended: await everything that uses its tables')
  }
}

function areEqual(a: readonly Stored[], b: readonly Stored[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ key, value }, at) => key === b[at]?.key && value === b[at].value)
  )
}
