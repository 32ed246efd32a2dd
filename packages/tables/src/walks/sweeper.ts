/**
 * Deletes the expired rows of a table with their entries. Reads do not wait for this: they leave such rows out.
 *
 * The process that holds the table's lock does it for all. A full database gives no lock, and needs the
 * deletions most, so there each process that has none yet sweeps by itself.
 */
import { Code } from '@coracle/etcd-client'
import { formatError, hasCode, isTransient } from '../base/errors.ts'
import { Scope } from '../base/waiting.ts'
import { Attempt, type Body, type Found } from '../commit/attempt.ts'
import { Draft } from '../commit/draft.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import { EXPIRY, findIndex, findIndexesOf, formatIndexName } from '../format/catalog.ts'
import { encodeParts, tupleRange } from '../format/keys.ts'
import { runAlone } from '../tables/alone.ts'
import { writeEntries } from '../tables/moves.ts'
import { Stride } from '../tables/stride.ts'
import { readCatalog } from '../tables/values.ts'
import { findOwners } from './owners.ts'

const SWEEP_MS = 1_000
/** After a failure that will probably recur, such as a missing permission. Another process takes over meanwhile. */
const PAUSE_MS = 10_000

export class Sweeper {
  readonly #store: Store
  readonly #scheduler: Scheduler
  readonly #table: string
  /** Of the index by which the rows expire. */
  readonly #name: string
  #reported: string | null = null

  constructor(store: Store, scheduler: Scheduler, table: string) {
    this.#store = store
    this.#scheduler = scheduler
    this.#table = table
    this.#name = formatIndexName({ table, name: EXPIRY })
  }

  /** Resolves when the signal aborts or the client is closed. Failures are reported. */
  async run(signal: AbortSignal): Promise<void> {
    const store = this.#store
    while (!signal.aborted) {
      try {
        await runAlone(store, `.sweep.${this.#table}`, signal, (held) => this.#serve(held, signal))
      } catch (error) {
        const isLasting = !isTransient(error)
        if (signal.aborted || (isLasting && hasCode(error, Code.CANCELLED))) return
        if (isLasting) this.#report(error)
        await store.clock.sleep(isLasting ? PAUSE_MS : SWEEP_MS, signal)
      }
    }
  }

  /** Sweeps for as long as the lock is held, or once without a lock. */
  async #serve(held: AbortSignal | null, signal: AbortSignal): Promise<void> {
    using scope = new Scope(signal, held ?? undefined)
    while (!scope.signal.aborted) {
      await this.#sweep(signal, scope.signal)
      this.#reported = null
      await this.#store.clock.sleep(SWEEP_MS, scope.signal)
      if (held === null) return
    }
  }

  async #sweep(signal: AbortSignal, stop: AbortSignal): Promise<void> {
    const deadline = { signal, timeoutMs: Infinity }
    const isIdle: Body = async (attempt) => (await this.#listDue(attempt, 1)).length === 0
    const stride = new Stride(this.#store)
    const step = (begin: () => number): Promise<unknown> =>
      this.#scheduler.transact((attempt) => this.#deleteSome(attempt, begin()), deadline)
    // A query holds up no transaction, and most of the time nothing is due.
    let isDone = await this.#scheduler.read(isIdle, deadline)
    while (!isDone && !stop.aborted) isDone = await stride.step(step)
  }

  /** Tells whether nothing is left to do. */
  async #deleteSome(attempt: Attempt, limit: number): Promise<boolean> {
    const draft = new Draft(attempt)
    const catalog = await readCatalog(draft)
    const index = findIndex(catalog, this.#name)
    if (index === undefined) return true
    // The commit compares the rows. If it compared the range too, any row that is extended would make it fail.
    const due = await this.#listDue(new Attempt(this.#store, attempt.snapshot), limit)
    const owners = await findOwners(draft, index, due)
    due.forEach(([entry], at) => draft.set(owners[at] ?? entry, undefined))
    await writeEntries(draft, findIndexesOf(catalog, this.#table))
    return due.length < limit
  }

  #listDue(attempt: Attempt, limit: number): Promise<Found[]> {
    const from = this.#store.layout.space(this.#name)
    const { to } = tupleRange(from + encodeParts([attempt.date]))
    return attempt.scan({ from, to }, { limit, reverse: false })
  }

  #report(error: unknown): void {
    if (formatError(error) !== this.#reported)
      this.#store.report(`this process cannot delete the expired rows of ${this.#table}`, error)
    this.#reported = formatError(error)
  }
}
