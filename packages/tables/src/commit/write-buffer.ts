/**
 * Buffers a transaction's writes and makes them visible to its own reads. A nested transaction has
 * a separate buffer, and also sees the writes in its parent's buffer.
 */
import { assert } from '../base/assert.ts'
import { contains, type Range } from '../format/keys.ts'
import type { Attempt, Found, Writes } from './attempt.ts'
import type { ScanOptions } from './snapshot.ts'
import type { Store } from './store.ts'

/** A predicate that returns true if a write conflicts with an earlier read. */
type Dependency = (key: string, value: string | undefined) => boolean

/**
 * The read set of a nested transaction. It is used to detect conflicts with writes that the parent
 * transaction makes concurrently.
 */
interface Nesting {
  readonly parent: WriteBuffer
  /** Length of the parent's write log when the nested transaction began. */
  readonly since: number
  readonly keys: Set<string>
  readonly others: Dependency[]
}

export class WriteBuffer {
  readonly attempt: Attempt
  readonly store: Store
  readonly #own: Map<string, string | undefined>
  /** The write log: all written keys, in write order. */
  readonly #log: string[] = []
  readonly #nesting: Nesting | null
  /**
   * Maps each key to the position of its latest write in the write log. Null until the first nested
   * transaction starts.
   */
  #positions: Map<string, number> | null = null

  constructor(attempt: Attempt, parent?: WriteBuffer) {
    this.attempt = attempt
    this.store = attempt.store
    this.#own = parent ? new Map() : attempt.writes
    this.#nesting = parent
      ? { parent, since: parent.#log.length, keys: new Set(), others: [] }
      : null
    if (parent) parent.#positions ??= new Map()
  }

  /** This buffer's writes, excluding its parent's. */
  get ownWrites(): Writes {
    return this.#own
  }

  /**
   * Number of writes so far, used for cache invalidation. Null in a nested transaction, where the
   * count would miss the parent's writes.
   */
  get writeCount(): number | null {
    return this.#nesting === null ? this.#log.length : null
  }

  /** Whether the parent modified anything that this nested transaction read. */
  get isStale(): boolean {
    if (this.#nesting === null) return false
    const { parent, since, keys, others } = this.#nesting
    for (const key of keys) if ((parent.#positions?.get(key) ?? -1) >= since) return true
    if (others.length === 0) return false
    return parent.#log
      .slice(since)
      .some((key) => others.some((isHit) => isHit(key, parent.#own.get(key))))
  }

  /**
   * Registers a predicate for conflict detection. If the parent transaction makes a write that
   * matches the predicate, this nested transaction has a conflict.
   */
  dependOn(isHit: Dependency): void {
    this.#nesting?.others.push(isHit)
    this.#nesting?.parent.dependOn(isHit)
  }

  /**
   * Returns all buffered writes, including those of parent transactions. This does not update the
   * read set, so callers must also call `dependOn`.
   */
  listWrites(): Writes {
    if (this.#nesting === null) return this.#own
    return new Map([...this.#nesting.parent.listWrites(), ...this.#own])
  }

  /** Returns the writes made since `writeCount` had the given value. */
  listWritesSince(count: number): Writes {
    return new Map(this.#log.slice(count).map((key) => [key, this.#own.get(key)]))
  }

  get(key: string): Promise<string | undefined> {
    const writer = this.#findWriter(key)
    return writer ? Promise.resolve(writer.get(key)) : this.attempt.get(key)
  }

  async getAll(keys: readonly string[]): Promise<(string | undefined)[]> {
    if (this.#own.size === 0 && this.#nesting === null) return await this.attempt.getAll(keys)
    const written = new Map<string, string | undefined>()
    const others = keys.filter((key) => {
      const writer = this.#findWriter(key)
      if (writer) written.set(key, writer.get(key))
      return !writer
    })
    const stored = await this.attempt.getAll(others)
    let next = 0
    return written.size === 0
      ? stored
      : keys.map((key) => (written.has(key) ? written.get(key) : stored[next++]))
  }

  /**
   * Returns the key's most recently written or read value, or undefined if this attempt has not
   * accessed the key.
   */
  recall(key: string): string | undefined {
    const writer = this.#findWriter(key)
    if (writer) return writer.get(key)
    return this.attempt.dependsOn(key) ? this.attempt.peek(key) : undefined
  }

  scan(range: Range, options: ScanOptions): Promise<Found[]> {
    this.dependOn((key) => contains(range, key))
    return this.attempt.scan(range, options, this.listWrites())
  }

  count(range: Range): Promise<number> {
    this.dependOn((key) => contains(range, key))
    return this.attempt.count(range, this.listWrites())
  }

  set(key: string, value: string | undefined): void {
    assert(
      this.#nesting !== null || this.attempt.outcome === null,
      'a finished attempt must not write',
    )
    this.#own.set(key, value)
    this.#positions?.set(key, this.#log.length)
    this.#log.push(key)
  }

  /** Merges a nested buffer's writes into its parent. */
  merge(): void {
    assert(
      this.#nesting !== null && !this.isStale,
      'only an up-to-date nested write buffer may be merged',
    )
    for (const [key, value] of this.#own) this.#nesting.parent.set(key, value)
  }

  #findWriter(key: string): Writes | null {
    if (this.#own.has(key)) return this.#own
    if (this.#nesting === null) return null
    this.#nesting.keys.add(key)
    return this.#nesting.parent.#findWriter(key)
  }
}
