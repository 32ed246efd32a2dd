/**
 * The worker loop. Runs due jobs up to the concurrency limit, and retries indefinitely during
 * outages.
 */
import { Code, type Lease } from '@coracle/etcd-client'
import {
  AbortScope,
  checkType,
  hasCode,
  isFull,
  onAbort,
  unlessAborted,
  whenAborted,
} from '@coracle/etcd-client/internal'
import { isTablesError, isTransient } from '../base/errors.ts'
import { RETRY_MS, settleAll, Tasks } from '../base/waiting.ts'
import type { ChangeWatcher } from '../commit/change-watcher.ts'
import { CLEAN_UP } from '../commit/cluster-link.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import type { WorkOptions } from './definition.ts'
import {
  type AttemptCounts,
  deliver,
  type DeliveryDeps,
  type Finisher,
  type Handler,
} from './delivery.ts'
import { IndexBackoff } from './failures.ts'
import type { JobStore } from './job-store.ts'
import type { StoredJob } from './jobs.ts'
import { IdleWorkerQueue } from './idle-worker-queue.ts'
import type { PoisonJobGate } from './poison-job-gate.ts'
import { JobClaimer } from './job-claimer.ts'
import type { JobScan } from './job-scan.ts'
import { resolveWorkOptions, type WorkSettings } from './work-options.ts'

export interface WorkerDeps<Tables> {
  readonly store: Store
  readonly scheduler: Scheduler
  readonly changes: ChangeWatcher
  readonly jobs: JobStore
  readonly poisonGate: PoisonJobGate
  readonly finisher: Finisher<Tables>
  readonly counts: AttemptCounts
}

/** A worker lease and the jobs claimed under it. */
interface WorkerSession {
  readonly lease: Lease
  /** An abort controller that aborts when the worker stops or the lease is lost. */
  readonly scope: AbortScope
  readonly handlers: Tasks
  readonly claimer: JobClaimer
  readonly idleQueue: IdleWorkerQueue
  /**
   * Whether other workers are processing this queue. If there are none, this worker does not need
   * to join the idle worker queue.
   */
  hasOtherWorkers: boolean
}

/**
 * Maximum sleep duration. Waking periodically lets the worker detect changes to the system clock.
 */
const MAX_SLEEP_MS = 60_000
/** Retry interval while the database is full or its catalog is corrupt. */
const BLOCKED_RETRY_MS = 1_000

export class Worker<Tables> {
  readonly #store: Store
  readonly #jobs: JobStore
  readonly #poisonGate: PoisonJobGate
  readonly #delivery: DeliveryDeps<Tables>
  readonly #settings: WorkSettings
  readonly #newClaimer: (lease: Lease) => JobClaimer
  /**
   * Ids of this worker's running jobs. Includes jobs whose handlers are still running after their
   * lease expired.
   */
  readonly #running = new Set<string>()
  /** Background tasks that revoke old leases once their job handlers finish. */
  readonly #sessions = new Tasks()
  readonly #stop = new AbortController()
  /**
   * The most recently reported reason for pausing the worker, used to suppress duplicate warnings.
   * Cleared when a job starts.
   */
  #pauseReason: string | null = null
  /** Wakes the worker loop. */
  #wake = (): void => {}

  constructor(deps: WorkerDeps<Tables>, handler: Handler<Tables>, options: WorkOptions) {
    checkType('handler', handler, 'function')
    const settings = resolveWorkOptions(options)
    const { store, jobs, poisonGate, finisher, counts } = deps
    const retryTransient = (write: () => Promise<void>): Promise<void> => this.#retryWrite(write)
    const indexBackoff = new IndexBackoff(settings.backoffMs)
    this.#store = store
    this.#jobs = jobs
    this.#poisonGate = poisonGate
    this.#settings = settings
    this.#delivery = {
      ...settings,
      store,
      jobs,
      handler,
      finisher,
      counts,
      indexBackoff,
      retryTransient,
    }
    this.#newClaimer = (lease) => new JobClaimer(deps, jobs.layout, lease, settings)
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
      await this.#sessions.settled()
    }
  }

  /** Acquires a lease for the worker. After a recoverable error, backs off and returns null. */
  async #grantLease(): Promise<Lease | null> {
    const { signal } = this.#stop
    try {
      const { ttl } = this.#settings
      return await this.#store.link.request((etcd, options) => etcd.lease(ttl, options), { signal })
    } catch (error) {
      if (!signal.aborted) await this.#backOff(error)
      return null
    }
  }

  /**
   * Processes jobs until the lease is lost or the worker stops. Handlers may still be running
   * afterwards, and continue to count towards the concurrency limit.
   */
  async #runWith(lease: Lease): Promise<void> {
    const session = {
      lease,
      scope: new AbortScope(this.#stop.signal, lease.ended),
      handlers: new Tasks(),
      claimer: this.#newClaimer(lease),
      idleQueue: new IdleWorkerQueue(this.#store, this.#jobs.layout.idleWorkers, lease),
      hasOtherWorkers: false,
    }
    try {
      while (!session.scope.signal.aborted) await this.#step(session)
    } catch (error) {
      // Stop the worker as in a normal shutdown, so that the interruption does not count towards
      // `maxAttempts`.
      this.#stop.abort(error)
      throw error
    } finally {
      this.#sessions.add(this.#end(session))
    }
  }

  async #end({ lease, scope, handlers, idleQueue }: WorkerSession): Promise<void> {
    using open = new AbortScope(this.#store.closed)
    const closed = whenAborted(open.signal)
    scope[Symbol.dispose]()
    // Deregister as an idle worker now, so that another worker can take new jobs while this
    // worker's handlers finish.
    this.#store.tasks.add(Promise.allSettled([idleQueue.leave(CLEAN_UP)]))
    // Wait for the handlers before revoking the lease. Stop waiting if the database closes, because
    // the handlers can then no longer commit.
    await Promise.race([handlers.settled(), closed])
    // Best effort: the lease expires if revocation fails.
    const revoked = Promise.allSettled([lease.revoke(CLEAN_UP)])
    this.#store.tasks.add(revoked)
    await Promise.race([revoked, closed])
    await handlers.settled()
  }

  async #step(session: WorkerSession): Promise<void> {
    const { scope } = session
    using waiting = new AbortScope(scope.signal)
    this.#wake = () => waiting.abort()
    try {
      await this.#startOrWait(session, waiting.signal)
    } catch (error) {
      // NOT_FOUND means that the worker's lease has expired.
      if (hasCode(error, Code.NOT_FOUND)) scope.abort(error)
      else if (!scope.signal.aborted) await this.#backOff(error)
    }
  }

  /**
   * Starts any jobs that are due, or waits for new jobs. The `woken` signal ends the wait when a
   * running job finishes.
   */
  async #startOrWait(session: WorkerSession, woken: AbortSignal): Promise<void> {
    const { claimer, idleQueue, scope } = session
    const { clock } = this.#store
    const count = this.#settings.concurrency - this.#running.size
    if (count === 0) return await idleQueue.leave().then(() => whenAborted(woken))
    const { ended } = this.#poisonGate
    const wanted = { count, running: this.#running, maySuspectRun: ended === null }
    const scan = await unlessAborted(claimer.scan(wanted), scope.signal)
    const hasWork = scan.found.length + scan.groupUpdates.length > 0
    if (hasWork) {
      const taken = this.#take(scan, session)
      // Leave the idle queue without waiting for the claim request, so that the next idle worker
      // can take over sooner.
      const isDone = scan.found.length === count || idleQueue.shouldRotate
      await settleAll(isDone ? [taken, idleQueue.leave()] : [taken])
      if (await taken) return
    }
    session.hasOtherWorkers ||= hasWork || scan.claims > this.#settings.concurrency - count
    if (session.hasOtherWorkers && !idleQueue.isFirst)
      return await idleQueue.wait(scan.revision, scope.signal)
    if (hasWork) return
    await Promise.race([
      clock.sleep(Math.min(scan.nextAt - clock.date(), MAX_SLEEP_MS), woken),
      claimer.waitForChange(scan, woken),
      ...(ended === null ? [] : [ended]),
    ])
  }

  /** Claims and starts jobs. Returns false if other workers claimed all of the jobs first. */
  async #take(scan: JobScan, session: WorkerSession): Promise<boolean> {
    const hasSuspect = scan.found.some(({ isSuspect }) => isSuspect)
    // Only one suspected poison job may run per process. If another worker has just started such a
    // job, scan again.
    if (hasSuspect && this.#poisonGate.ended !== null) return true
    const releaseGate = hasSuspect ? this.#poisonGate.begin() : (): void => {}
    let suspect: Promise<void> | undefined
    try {
      const taken = await session.claimer.claim(scan)
      for (const claimed of taken) {
        const handled = this.#handle(claimed, session)
        session.handlers.add(handled)
        if (claimed.isSuspect) suspect = handled
      }
      return (await session.claimer.updateGroups(scan)) || taken.length > 0
    } finally {
      Promise.resolve(suspect).then(releaseGate, releaseGate)
    }
  }

  /** Processes a claimed job. Never rejects. */
  async #handle(claimed: StoredJob, { claimer, scope: { signal } }: WorkerSession): Promise<void> {
    const { clock, report } = this.#store
    const { id } = claimed.job
    const isStop = (): boolean => signal.aborted && signal.reason === this.#stop.signal.reason
    this.#pauseReason = null
    this.#running.add(id)
    try {
      const isStored = await deliver(this.#delivery, claimed, { signal, isStop })
      // The job no longer belongs to this worker, possibly because an external tool deleted it.
      // Delete the claim key, which would otherwise be counted as a running job.
      if (!isStored && !signal.aborted) await Promise.allSettled([claimer.dropClaim(claimed)])
    } catch (error) {
      report(`the job ${id} of ${this.#jobs.name} will be delivered again`, error)
      // Wait, then release the job for redelivery. If releasing fails, this worker finds the job
      // again in its next scan.
      await clock.sleep(BLOCKED_RETRY_MS, signal)
      if (!signal.aborted) await Promise.allSettled([claimer.dropClaim(claimed)])
    } finally {
      this.#running.delete(id)
      this.#wake()
    }
  }

  /** Retries a write on recoverable errors, until the worker stops. */
  async #retryWrite(write: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await write()
      } catch (error) {
        if (this.#stop.signal.aborted) throw error
        await this.#backOff(error)
      }
    }
  }

  /** Backs off after a recoverable error, and rethrows other errors. */
  async #backOff(error: unknown): Promise<void> {
    const { clock, report } = this.#store
    const { signal } = this.#stop
    if (isTransient(error)) return await clock.sleep(RETRY_MS, signal)
    const remedy = findRemedy(error)
    if (remedy === null) throw error
    if (remedy !== this.#pauseReason)
      report(`a worker of ${this.#jobs.name} is paused until ${remedy}`, error)
    this.#pauseReason = remedy
    await clock.sleep(BLOCKED_RETRY_MS, signal)
  }
}

/**
 * For an error that an operator can fix, describes the required fix, for use in a warning. Returns
 * null for other errors.
 */
function findRemedy(error: unknown): string | null {
  if (isFull(error)) return 'there is space'
  return isTablesError(error, 'UNREADABLE') ? 'a key is repaired' : null
}
