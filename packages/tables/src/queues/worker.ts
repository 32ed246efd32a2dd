/**
 * The worker loop. Runs due jobs up to the concurrency limit, and retries indefinitely during
 * outages.
 */
import { Code, type Lease } from '@coracle/etcd-client'
import { onAbort } from '@coracle/etcd-client/carrier'
import { checkType } from '../base/checks.ts'
import { hasCode, isFull, isTablesError, isTransient } from '../base/errors.ts'
import { RETRY_MS, Scope, settleAll, Tasks, unlessAborted, whenAborted } from '../base/waiting.ts'
import type { Changes } from '../commit/changes.ts'
import { CLEAN_UP } from '../commit/link.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import type { WorkOptions } from './definition.ts'
import {
  type AttemptCounts,
  deliver,
  type DeliveryParts,
  type Finisher,
  type Handler,
} from './delivery.ts'
import type { JobStore } from './job-store.ts'
import type { StoredJob } from './jobs.ts'
import { Line } from './line.ts'
import type { Probation } from './probation.ts'
import { Scout } from './scout.ts'
import type { Survey } from './survey.ts'
import { resolveWorkOptions, type WorkSettings } from './work-options.ts'

export interface WorkerParts<Tables> {
  readonly store: Store
  readonly scheduler: Scheduler
  readonly changes: Changes
  readonly jobs: JobStore
  readonly probation: Probation
  readonly finisher: Finisher<Tables>
  readonly counts: AttemptCounts
}

/** A worker lease and the jobs claimed under it. */
interface Tenure {
  readonly lease: Lease
  /** Aborts when the worker stops or the lease is lost. */
  readonly scope: Scope
  readonly handlers: Tasks
  readonly scout: Scout
  readonly line: Line
  /** Whether other workers were detected. A lone worker skips the idle queue to save writes. */
  hasRivals: boolean
}

/** Caps each sleep, because timers ignore wall-clock adjustments. */
const MAX_SLEEP_MS = 60_000
/** Retry interval while the database is full or its catalog is corrupt. */
const OBSTACLE_RETRY_MS = 1_000

export class Worker<Tables> {
  readonly #store: Store
  readonly #jobs: JobStore
  readonly #probation: Probation
  readonly #delivery: DeliveryParts<Tables>
  readonly #settings: WorkSettings
  readonly #newScout: (lease: Lease) => Scout
  /** Ids of running jobs, including jobs claimed under earlier leases. */
  readonly #running = new Set<string>()
  /** Lease cleanup tasks. Each waits for its lease's handlers to finish. */
  readonly #tenures = new Tasks()
  readonly #stop = new AbortController()
  /** The last reported blocking condition, used to suppress duplicates. Reset when a job starts. */
  #awaited: string | null = null
  /** Wakes the worker loop. */
  #wake = (): void => {}

  constructor(parts: WorkerParts<Tables>, handler: Handler<Tables>, options: WorkOptions) {
    checkType('handler', handler, 'function')
    const settings = resolveWorkOptions(options)
    const { store, jobs, probation, finisher, counts } = parts
    const persist = (write: () => Promise<void>): Promise<void> => this.#persist(write)
    this.#store = store
    this.#jobs = jobs
    this.#probation = probation
    this.#settings = settings
    this.#delivery = { ...settings, store, jobs, handler, finisher, counts, persist }
    this.#newScout = (lease) => new Scout(parts, jobs.layout, lease, settings)
  }

  /**
   * Runs until the signal aborts and all handlers finish. Rejects on a permanent cluster error or
   * an unsupported database format.
   */
  async run(stop: AbortSignal): Promise<void> {
    const { signal } = this.#stop
    const stopListening = onAbort(stop, () => this.#stop.abort(stop.reason))
    try {
      while (!signal.aborted) {
        const lease = await this.#grantLease()
        if (lease !== null) await this.#runWith(lease)
      }
    } finally {
      stopListening()
      this.#stop.abort()
      await this.#tenures.settled()
    }
  }

  /** Returns null after a transient error. */
  async #grantLease(): Promise<Lease | null> {
    const { signal } = this.#stop
    try {
      const { ttl } = this.#settings
      return await this.#store.link.ask((etcd, options) => etcd.lease(ttl, options), { signal })
    } catch (error) {
      if (!signal.aborted) await this.#waitOut(error)
      return null
    }
  }

  /**
   * Processes jobs until the lease is lost. Does not wait for running handlers, which keep their
   * concurrency slots.
   */
  async #runWith(lease: Lease): Promise<void> {
    const tenure = {
      lease,
      scope: new Scope(this.#stop.signal, lease.ended),
      handlers: new Tasks(),
      scout: this.#newScout(lease),
      line: new Line(this.#store, this.#jobs.layout.line, lease),
      hasRivals: false,
    }
    try {
      while (!tenure.scope.signal.aborted) await this.#step(tenure)
    } catch (error) {
      // Abort as a shutdown, so that running jobs are not charged an attempt.
      this.#stop.abort(error)
      throw error
    } finally {
      this.#tenures.add(this.#end(tenure))
    }
  }

  async #end({ lease, scope, handlers, line }: Tenure): Promise<void> {
    using open = new Scope(this.#store.closed)
    const closed = whenAborted(open.signal)
    scope[Symbol.dispose]()
    // Leave the idle queue now, so that the next worker need not wait for these handlers to drain.
    this.#store.tasks.add(Promise.allSettled([line.leave(CLEAN_UP)]))
    // Release the jobs as soon as the database closes, because their handlers can no longer
    // complete them.
    await Promise.race([handlers.settled(), closed])
    // Best effort: the lease expires if revocation fails.
    const revoked = Promise.allSettled([lease.revoke(CLEAN_UP)])
    this.#store.tasks.add(revoked)
    await Promise.race([revoked, closed])
    await handlers.settled()
  }

  async #step(tenure: Tenure): Promise<void> {
    const { scope } = tenure
    using waiting = new Scope(scope.signal)
    this.#wake = () => waiting.abort()
    try {
      await this.#startOrWait(tenure, waiting.signal)
    } catch (error) {
      // The lease expired before the keep-alive loop detected it.
      if (hasCode(error, Code.NOT_FOUND)) scope.abort(error)
      else if (!scope.signal.aborted) await this.#waitOut(error)
    }
  }

  /** Starts due jobs, or waits for new work. `woken` aborts when a handler finishes. */
  async #startOrWait(tenure: Tenure, woken: AbortSignal): Promise<void> {
    const { scout, line, scope } = tenure
    const { clock } = this.#store
    const count = this.#settings.concurrency - this.#running.size
    if (count === 0) return await line.leave().then(() => whenAborted(woken))
    const { ended } = this.#probation
    const wanted = { count, running: this.#running, maySuspectRun: ended === null }
    const survey = await unlessAborted(scout.survey(wanted), scope.signal)
    const hasWork = survey.found.length + survey.chores.length > 0
    if (hasWork) {
      const taken = this.#take(survey, tenure)
      // Leave the idle queue while the claims are in flight, so that the next worker can start
      // sooner.
      const isDone = survey.found.length === count || line.isShiftOver
      await settleAll(isDone ? [taken, line.leave()] : [taken])
      if (await taken) return
    }
    tenure.hasRivals ||= hasWork || survey.claims > this.#settings.concurrency - count
    if (tenure.hasRivals && !line.isFirst) return await line.wait(survey.revision, scope.signal)
    if (hasWork) return
    await Promise.race([
      clock.sleep(Math.min(survey.nextAt - clock.date(), MAX_SLEEP_MS), woken),
      scout.waitForChange(survey, woken),
      ...(ended === null ? [] : [ended]),
    ])
  }

  /** Claims and starts jobs. Returns false if other workers won every race. */
  async #take(survey: Survey, tenure: Tenure): Promise<boolean> {
    const hasSuspect = survey.found.some(({ isSuspect }) => isSuspect)
    // Another worker in this process started a suspected poison job during the scan.
    if (hasSuspect && this.#probation.ended !== null) return true
    const endProbation = hasSuspect ? this.#probation.begin() : (): void => {}
    let suspect: Promise<void> | undefined
    try {
      const taken = await tenure.scout.claim(survey)
      for (const claimed of taken) {
        const handled = this.#handle(claimed, tenure)
        tenure.handlers.add(handled)
        if (claimed.isSuspect) suspect = handled
      }
      return (await tenure.scout.doChores(survey)) || taken.length > 0
    } finally {
      Promise.resolve(suspect).then(endProbation, endProbation)
    }
  }

  /** Processes a claimed job. Never rejects. */
  async #handle(claimed: StoredJob, { scout, scope: { signal } }: Tenure): Promise<void> {
    const { clock, report } = this.#store
    const { id } = claimed.job
    const isStop = (): boolean => signal.aborted && signal.reason === this.#stop.signal.reason
    this.#awaited = null
    this.#running.add(id)
    try {
      const isStored = await deliver(this.#delivery, claimed, { signal, isStop })
      // Release the claim in case the job was deleted externally. An orphaned claim would skew the
      // claim count.
      if (!isStored && !signal.aborted) await Promise.allSettled([scout.dropClaim(claimed)])
    } catch (error) {
      report(`the job ${id} of ${this.#jobs.name} will be delivered again`, error)
      // If releasing also fails, the next scan rediscovers the claim.
      await clock.sleep(OBSTACLE_RETRY_MS, signal)
      if (!signal.aborted) await Promise.allSettled([scout.dropClaim(claimed)])
    } finally {
      this.#running.delete(id)
      this.#wake()
    }
  }

  /** Retries a write on recoverable errors, until the worker stops. */
  async #persist(write: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await write()
      } catch (error) {
        if (this.#stop.signal.aborted) throw error
        await this.#waitOut(error)
      }
    }
  }

  /** Backs off after a recoverable error, and rethrows other errors. */
  async #waitOut(error: unknown): Promise<void> {
    const { clock, report } = this.#store
    const { signal } = this.#stop
    if (isTransient(error)) return await clock.sleep(RETRY_MS, signal)
    const remedy = findRemedy(error)
    if (remedy === null) throw error
    if (remedy !== this.#awaited)
      report(`a worker of ${this.#jobs.name} waits until ${remedy}`, error)
    this.#awaited = remedy
    await clock.sleep(OBSTACLE_RETRY_MS, signal)
  }
}

/**
 * Describes the condition to wait for after an error, or returns null if the error is permanent.
 */
function findRemedy(error: unknown): string | null {
  if (isFull(error)) return 'there is space'
  return isTablesError(error, 'UNREADABLE') ? 'a key is repaired' : null
}
