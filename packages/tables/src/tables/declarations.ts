/**
 * Ensures that the indexes declared by this process exist in the database.
 *
 * An index can disappear at any time, for example when a backup is restored or another process
 * calls `dropIndex`. Every call therefore checks the catalog. If an index that it needs is missing,
 * the call waits until the index is rebuilt.
 */
import { detached, isFull, unlessAborted } from '@coracle/etcd-client/internal'
import { formatError, isTablesError, isTransient, notReady, TablesError } from '../base/errors.ts'
import { retryTransient, settleAll } from '../base/waiting.ts'
import type { Attempt, AttemptCallback } from '../commit/attempt.ts'
import { WriteBuffer } from '../commit/write-buffer.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import {
  type Catalog,
  type DeclaredIndex,
  EXPIRY,
  type Expiry,
  findExpiry,
  findIndex,
  formatIndexName,
  type StoredIndex,
} from '../format/catalog.ts'
import { checkStoredExpiries } from './expiry-check.ts'
import { checkSame, declareIndexes, backfillIndex } from './indexing.ts'
import { peekCatalog, readCatalog } from './values.ts'

/** Timeout for checking that the indexes still exist when `ready()` is called again. */
const CONFIRM_MS = 1_000
const FULL_RETRY_MS = 1_000

export class Declarations {
  readonly #store: Store
  readonly #scheduler: Scheduler
  /** Declared indexes, keyed by `table.index`. */
  readonly #indexes: ReadonlyMap<string, DeclaredIndex>
  readonly #expiries: readonly DeclaredIndex[]
  readonly #closing: AbortSignal
  /**
   * Indexes that were ready at some point in this process's lifetime. If such an index is being
   * rebuilt, calls wait for it instead of failing.
   */
  readonly #previouslyReady = new Set<string>()
  /**
   * Indexes that could not be built because of an invalid row. The build is retried only when the
   * application calls `ready()`.
   */
  readonly #blocked = new Map<string, TablesError>()
  readonly #filling = new Map<string, Promise<void>>()
  readonly #waits = new WeakMap<Promise<void>, Promise<void>>()
  #declaring: Promise<void> | null = null
  #opening: Promise<unknown> | null = null
  #reported: string | null = null

  /** Starts building new indexes. Backfills stop when `closing` aborts. */
  constructor(
    store: Store,
    scheduler: Scheduler,
    indexes: readonly DeclaredIndex[],
    closing: AbortSignal,
  ) {
    this.#store = store
    this.#scheduler = scheduler
    this.#indexes = new Map(indexes.map((index) => [formatIndexName(index), index]))
    this.#expiries = indexes.filter(({ name }) => name === EXPIRY)
    this.#closing = closing
    if (indexes.length === 0) return
    this.#opening = Promise.allSettled([this.#declare()]).then(() => (this.#opening = null))
    this.ready().catch(this.#report)
  }

  /**
   * A promise that resolves when startup has added the declared indexes to the catalog, or null
   * afterwards. Calls await it to avoid retries caused by a missing index.
   */
  get opening(): Promise<unknown> | null {
    return this.#opening
  }

  has(name: string): boolean {
    return this.#indexes.has(name)
  }

  get(name: string): DeclaredIndex {
    return this.#indexes.get(name) as DeclaredIndex
  }

  /** Returns the indexes declared on any of the tables. */
  list(tables: ReadonlySet<string>): DeclaredIndex[] {
    return [...this.#indexes.values()].filter(({ table }) => tables.has(table))
  }

  /**
   * Returns the table's expiry settings. The field in the table definition takes
   * precedence over the catalog, because a restored catalog may predate the `expiresAt` option.
   */
  findExpiry(attempt: Attempt, table: string): Expiry | undefined {
    const declared = findExpiry(this.#expiries, table)
    const stored = findExpiry(peekCatalog(attempt)?.indexes ?? [], table)
    return declared === undefined || declared.field === stored?.field ? stored : declared
  }

  /** Resolves when all indexes are backfilled. A failed backfill does not block the others. */
  async ready(): Promise<void> {
    if (this.#previouslyReady.size === this.#indexes.size && (await this.#confirm())) return
    await unlessAborted(this.#declare(), this.#closing)
    await settleAll(Array.from(this.#indexes.keys(), (name) => this.#fill(name)))
  }

  /** Throws INCOMPATIBLE if an index on any of the tables differs from its stored definition. */
  checkUse(catalog: Catalog, tables: ReadonlySet<string>): void {
    for (const [name, declared] of this.#indexes)
      if (tables.has(declared.table)) checkSame(findIndex(catalog, name), declared)
  }

  /**
   * Postpones a transaction that writes rows to a table whose indexes are not usable yet. This
   * applies if an index is missing from the catalog, or if a unique index is being rebuilt. Returns
   * true if the transaction was postponed.
   */
  maybePostponePuts(buffer: WriteBuffer, catalog: Catalog): boolean {
    for (const [name, declared] of this.#indexes) {
      const stored = findIndex(catalog, name)
      if (stored?.ready || !hasPut(buffer, declared.table)) continue
      const wait = this.#restore(name, stored)
      if (wait === null || (stored !== undefined && !stored.unique)) continue
      buffer.attempt.postpone(wait, notReady(name))
      return true
    }
    return false
  }

  /**
   * Returns the index definition, or throws INDEX_NOT_READY. If the index is missing or being
   * rebuilt, the call is retried later and the user does not see the error.
   */
  require(attempt: Attempt, catalog: Catalog, name: string): StoredIndex {
    const stored = findIndex(catalog, name)
    checkSame(stored, this.#indexes.get(name) as DeclaredIndex)
    if (stored?.ready) return stored
    const wait = this.#restore(name, stored)
    if (wait !== null) attempt.postpone(wait, notReady(name))
    throw notReady(name, this.#blocked.get(name))
  }

  /**
   * Starts creating or backfilling an index. Returns a promise that dependent calls must await, or
   * null if they should not wait.
   */
  #restore(name: string, stored: StoredIndex | undefined): Promise<unknown> | null {
    if (stored === undefined) return this.#follow(this.#declare(), () => false)
    if (this.#blocked.has(name)) return null
    // Stop waiting if the backfill fails on an invalid row, so that the application can fix the
    // row.
    const wait = this.#follow(this.#fill(name), () => this.#blocked.has(name))
    return this.#previouslyReady.has(name) ? wait : null
  }

  /**
   * Monitors the creation or backfill of an index, and reports any error. The returned promise
   * resolves when the calls waiting for the index should retry.
   */
  #follow(work: Promise<void>, mayContinue: () => boolean): Promise<void> {
    const known = this.#waits.get(work)
    if (known !== undefined) return known
    const { clock, closed, tasks } = this.#store
    const wait = work.catch(async (error: unknown) => {
      this.#report(error)
      if (isFull(error)) await clock.sleep(FULL_RETRY_MS, closed)
      else if (!mayContinue()) throw error
    })
    this.#waits.set(work, wait)
    tasks.add(wait)
    return wait
  }

  #declare(): Promise<void> {
    const { clock, closed, tasks } = this.#store
    const body: AttemptCallback = (attempt) =>
      declareIndexes(new WriteBuffer(attempt), [...this.#indexes.values()])
    const transact = (): Promise<unknown> =>
      this.#scheduler.transact(body, { signal: closed, timeoutMs: Infinity })
    if (this.#declaring === null) {
      this.#declaring = detached(() => retryTransient(clock, transact, closed))
        .then((added) => this.#noteAdded(added as StoredIndex[]))
        .finally(() => (this.#declaring = null))
      tasks.add(this.#declaring)
    }
    return this.#declaring
  }

  #noteAdded(added: readonly StoredIndex[]): void {
    for (const index of added) {
      const name = formatIndexName(index)
      this.#blocked.delete(name)
      if (index.ready || !this.#previouslyReady.has(name)) continue
      this.#store.report(
        `the index ${name} is missing, possibly after a restore or dropIndex; dependent calls wait while it is rebuilt`,
      )
      this.#fill(name).catch(this.#report)
    }
  }

  #fill(name: string): Promise<void> {
    if (!this.#filling.has(name)) {
      const filling = detached(() => this.#runBackfill(name))
      this.#filling.set(name, filling)
      this.#store.tasks.add(filling)
    }
    return this.#filling.get(name) as Promise<void>
  }

  async #runBackfill(name: string): Promise<void> {
    const declared = this.#indexes.get(name) as DeclaredIndex
    try {
      while (!(await backfillIndex(this.#store, this.#scheduler, declared, this.#closing)))
        await unlessAborted(this.#declare(), this.#closing)
      if (declared.name === EXPIRY)
        await checkStoredExpiries(this.#store, this.#scheduler, declared, this.#closing)
      this.#blocked.delete(name)
      this.#previouslyReady.add(name)
      this.#reported = null
    } catch (error) {
      if (error instanceof TablesError && error.code !== 'CLOSED') {
        this.#blocked.set(name, error)
        this.#previouslyReady.delete(name)
      }
      throw error
    } finally {
      this.#filling.delete(name)
    }
  }

  /**
   * Checks that all indexes are still ready. If the cluster is unavailable, assumes that the
   * indexes are ready. This is safe because each transaction also checks the indexes it uses.
   */
  async #confirm(): Promise<boolean> {
    if (this.#indexes.size === 0) return true
    const areReady: AttemptCallback = async (attempt) => {
      const catalog = await readCatalog(new WriteBuffer(attempt))
      return [...this.#indexes].every(([name, declared]) => {
        const stored = findIndex(catalog, name)
        checkSame(stored, declared)
        return stored?.ready
      })
    }
    try {
      return (
        (await this.#scheduler.read(areReady, { signal: undefined, timeoutMs: CONFIRM_MS })) ===
        true
      )
    } catch (error) {
      if (isTransient(error)) return true
      throw error
    }
  }

  /** Reports an error, suppressing consecutive duplicates. */
  readonly #report = (error: unknown): void => {
    const reason = formatError(error)
    if (reason !== this.#reported && !isTablesError(error, 'CLOSED'))
      this.#store.report('the indexes are not ready', error)
    this.#reported = reason
  }
}

function hasPut({ ownWrites, store }: WriteBuffer, table: string): boolean {
  const space = store.layout.space(table)
  return [...ownWrites].some(([key, value]) => value !== undefined && key.startsWith(space))
}
