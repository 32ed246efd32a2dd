/** Graceful database shutdown. */
import { AbortScope, onAbort, whenAborted } from '@coracle/etcd-client/internal'
import { checkLimit, checkOptions } from './base/checks.ts'
import { TablesError } from './base/errors.ts'
import { Tasks } from './base/waiting.ts'
import type { Scheduler } from './commit/scheduler.ts'
import type { Store } from './commit/store.ts'
import { isPlainObject } from './format/json.ts'
import type { CloseOptions } from './options.ts'

/** Delay before a slow shutdown is reported to `onError`. */
const REPORT_MS = 10_000
/** Timeout for releasing leases and locks, after which they are left to expire. */
const CLEAN_UP_MS = 1_000

export class Shutdown {
  readonly #store: Store
  readonly #scheduler: Scheduler
  readonly #closing: AbortScope
  /** Aborts when shutdown completes, times out or is cancelled. */
  readonly #over = new AbortController()
  readonly #workers = new Tasks()
  readonly #calls = new Tasks()
  #isAccepting = true
  #closed: Promise<void> | undefined

  constructor(store: Store, scheduler: Scheduler) {
    this.#store = store
    this.#scheduler = scheduler
    this.#closing = new AbortScope(store.closed)
  }

  /** Signal that stops workers, live queries and index backfills. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  checkOpen(): void {
    if (!this.#isAccepting) throw closedError()
    if (this.#store.closed.aborted) throw this.#store.closed.reason
  }

  /** Waits for a worker to stop, or resolves early if shutdown times out. */
  async follow(worker: Promise<void>): Promise<void> {
    using over = new AbortScope(this.#over.signal)
    this.#workers.add(worker)
    await Promise.race([worker, whenAborted(over.signal)])
  }

  track(call: Promise<unknown>): void {
    this.#calls.add(call)
  }

  async close(options: CloseOptions | undefined): Promise<void> {
    // A listener, as in `process.on('SIGTERM', db.close)`, receives a string or an event.
    if (isPlainObject(options)) checkOptions('close', options, ['timeoutMs', 'signal'])
    const { timeoutMs = Infinity, signal }: CloseOptions = options ?? {}
    checkLimit('timeoutMs', timeoutMs, 0)
    const giveUp = (): void => this.#over.abort()
    const closed = (this.#closed ??= this.#close())
    const stopTimer = timeoutMs === Infinity ? null : this.#store.clock.after(timeoutMs, giveUp)
    const stopListening =
      typeof signal?.addEventListener === 'function' ? onAbort(signal, giveUp) : null
    await closed
    stopTimer?.()
    stopListening?.()
  }

  async #close(): Promise<void> {
    const { clock, link, halt, report, tasks } = this.#store
    const { signal } = this.#over
    this.#closing.abort(closedError())
    const stopTimer = clock.after(REPORT_MS, () =>
      report(
        `close is waiting for ${this.#describeWait()}; use close({ timeoutMs }) to limit the wait`,
      ),
    )
    const haltIfUnresponsive = async (): Promise<void> => {
      await link.untilUnresponsive(signal)
      if (!signal.aborted) halt(closedError(' while the cluster was unresponsive', link.failure))
    }
    tasks.add(haltIfUnresponsive())
    await Promise.race([this.#drain(), whenAborted(signal)])
    stopTimer()
    if (!this.#workers.isEmpty || !this.#calls.isEmpty)
      report(`close stopped waiting for ${this.#describeWait()}`)
    this.#over.abort()
    this.#isAccepting = false
    halt(closedError())
    using cleaning = new AbortScope()
    const cleaned = Promise.all([tasks.settled(), this.#scheduler.close()])
    await Promise.race([cleaned, clock.sleep(CLEAN_UP_MS, cleaning.signal)])
  }

  async #drain(): Promise<void> {
    // Drain workers first, because their handlers may still start transactions.
    if (!this.#workers.isEmpty) await this.#workers.settled()
    this.#isAccepting = false
    await this.#calls.settled()
  }

  #describeWait(): string {
    return this.#workers.isEmpty ? 'in-flight calls' : 'job handlers'
  }
}

function closedError(circumstance = '', cause?: unknown): TablesError {
  const verb = circumstance === '' ? 'is' : 'was'
  return new TablesError('CLOSED', `the database ${verb} closed${circumstance}`, { cause })
}
