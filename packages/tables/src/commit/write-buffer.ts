/**
 * A transaction's write buffer, with read-your-writes semantics. A nested transaction layers its
 * buffer over its parent's.
 */
import { assert } from '../base/assert.ts'
import { contains, type Range } from '../format/keys.ts'
import type { Attempt, Found, Writes } from './attempt.ts'
import type { ScanOptions } from './snapshot.ts'
import type { Store } from './store.ts'

/** Whether a write would have changed the result of a read. */
type Dependency = (key: string, value: string | undefined) => boolean

/** A nested transaction's read set, used to detect concurrent writes to its parent. */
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
  /** Written keys, in order. */
  readonly #log: string[] = []
  readonly #nesting: Nesting | null
  /**
   * Each key's latest position in the write log. Maintained only once a nested transaction exists.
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
   * Number of writes so far. Null for a nested buffer, whose contents also depend on its parent.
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
   * Registers a conflict check. The nested transaction becomes stale if its parent makes a write
   * that matches the predicate.
   */
  dependOn(isHit: Dependency): void {
    this.#nesting?.others.push(isHit)
    this.#nesting?.parent.dependOn(isHit)
  }

  /**
   * Returns all writes, including the parent's. Callers must register their reads with `dependOn`.
   */
  listWrites(): Writes {
    if (this.#nesting === null) return this.#own
    return new Map([...this.#nesting.parent.listWrites(), ...this.#own])
  }

  /** Returns the current values of the keys written after the first `count` writes. */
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
   * Returns the value this attempt last wrote or read, or undefined if it has not accessed the key.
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
