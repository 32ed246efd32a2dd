/**
 * Finds runnable jobs and claims them for a worker. A claim is a key, attached to the worker's
 * lease, that marks the job as taken.
 *
 * Claims are not batched with the application's transactions. Workers often race for the same job,
 * and the conflict would fail the whole batch.
 */
import type { Lease, Operation, OperationAnswer, TxnOutcome } from '@coracle/etcd-client'
import { Attempt, BinaryKeyError } from '../commit/attempt.ts'
import type { ChangeWatcher } from '../commit/change-watcher.ts'
import { FAIL_FAST } from '../commit/cluster-link.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Stored } from '../commit/snapshot.ts'
import type { Store } from '../commit/store.ts'
import { prefixRange } from '../format/keys.ts'
import { peekCatalog } from '../tables/values.ts'
import { withFailure } from './failures.ts'
import { searchFromFront, sweep } from './cursor-scan.ts'
import { GroupScheduler } from './groups.ts'
import { nextJobId, type QueueLayout, type StoredJob } from './jobs.ts'
import { type Candidate, MalformedEntryError, JobScan, type Wanted } from './job-scan.ts'
import type { WorkSettings } from './work-options.ts'

export interface JobClaimerDeps {
  readonly store: Store
  readonly scheduler: Scheduler
  readonly changes: ChangeWatcher
}

/**
 * Interval between full scans of the queue. Full scans are needed because an orphaned claim key can
 * make incremental scans miss a job.
 */
const SWEEP_MS = 60_000
/**
 * How long to use full queue scans instead of incremental scans after a request fails. The failed
 * request may still have claimed a job, which an incremental scan would miss.
 */
const FULL_SCAN_WINDOW_MS = 3_000

export class JobClaimer {
  readonly #deps: JobClaimerDeps
  readonly #store: Store
  readonly #layout: QueueLayout
  readonly #lease: Lease
  /** This worker's id, which is stored as the value of its claim keys. */
  readonly #name: string
  readonly #groups: GroupScheduler
  /**
   * Whether the next scan looks at job groups first. The order alternates, so that jobs with and
   * without a group both make progress.
   */
  #scanGroupsFirst = false
  #sweepAt = 0
  #fullScansUntil = 0
  /** The link's failure count at the start of the last full scan. */
  #failuresAtSweep = 0

  constructor(deps: JobClaimerDeps, layout: QueueLayout, lease: Lease, settings: WorkSettings) {
    this.#deps = deps
    this.#store = deps.store
    this.#layout = layout
    this.#lease = lease
    this.#name = lease.id.toString(16)
    this.#groups = new GroupScheduler(settings.concurrencyPerGroup)
  }

  /** Scans for claimable jobs. Malformed entries are moved to the dead-letter queue. */
  async scan(wanted: Wanted): Promise<JobScan> {
    for (;;) {
      try {
        // Copy the ids of the running jobs. A job that finishes during the scan may still appear in
        // the snapshot, and must not be started again.
        return await this.#scan({ ...wanted, running: new Set(wanted.running) })
      } catch (error) {
        if (error instanceof BinaryKeyError) await this.#moveUnreadable(error.stored, error)
        else if (error instanceof MalformedEntryError)
          await this.#moveUnreadable(error.stored, error.cause)
        else throw error
      }
    }
  }

  /** Resolves when the scanned keys change or the signal aborts. */
  waitForChange({ attempt }: JobScan, signal: AbortSignal): Promise<void> {
    return this.#deps.changes.wait(attempt, signal)
  }

  /** Tries to claim the scanned jobs, and returns the jobs that this worker now owns. */
  async claim({ found }: JobScan): Promise<StoredJob[]> {
    const wanted = found.filter(({ isOwn }) => !isOwn)
    const own = found.filter(({ isOwn }) => isOwn)
    if (wanted.length === 0) return own
    const front = wanted.findLast(({ isFront }) => isFront)
    const claims = wanted.map((each) => this.#planClaim(each, each === front))
    const success = claims.map(({ operation }) => operation)
    // Claiming a grouped job moves it to a new key. Update the queue's deletion marker, so that
    // concurrent transactions that read the old key detect the conflict.
    if (wanted.some(({ job }) => job.group !== undefined))
      success.push({ put: this.#store.layout.deletionMarker(this.#layout.jobs), value: '' })
    const { answers } = await this.#rescanOnError(this.#store.link.txn({ success }, FAIL_FAST))
    const won = claims.filter((_, at) => this.#hasWon(answers[at]))
    return [...own, ...won.map(({ claimed }) => claimed)]
  }

  /**
   * Saves the changes to the job groups' ready flags and timers. Returns true if any write
   * succeeded.
   */
  async updateGroups({ groupUpdates }: JobScan): Promise<boolean> {
    const outcomes = await Promise.all(
      groupUpdates.map((txn) => this.#store.link.txn(txn, FAIL_FAST)),
    )
    return outcomes.some(({ succeeded }) => succeeded)
  }

  /** Releases a claim so that any worker can take the job. */
  async dropClaim({ job }: StoredJob): Promise<void> {
    const key = this.#layout.claim(job.id)
    const compare = [{ key, value: this.#name }]
    await this.#rescanOnError(this.#store.link.txn({ compare, success: [{ delete: key }] }))
    // Mark the job's group as ready, so that its next job can run. This normally happens when the
    // job completes, but an external tool may have deleted the job.
    if (job.group !== undefined)
      await this.#store.link.txn({ success: [{ put: this.#layout.flag(job.group), value: '' }] })
  }

  async #scan(wanted: Wanted): Promise<JobScan> {
    const layout = this.#layout
    const attempt = new Attempt(this.#store, this.#deps.scheduler.takeSnapshot())
    const startedAt = this.#store.clock.now()
    const { failures } = this.#store.link
    await attempt.load([layout.front])
    peekCatalog(attempt)
    const scan = new JobScan(attempt, layout, wanted, this.#name)
    // During an outage, the cluster may have been restored from a backup that contains this worker's
    // claim on a finished job. Only a full scan finds such a job.
    const isSweep = startedAt >= this.#sweepAt || failures > this.#failuresAtSweep
    const areGroupsFirst = this.#scanGroupsFirst && !isSweep
    if (areGroupsFirst) await this.#groups.search(scan)
    const [groups] = await Promise.all([
      attempt.count(prefixRange(layout.groups)),
      scan.capacity > 0 ? (isSweep ? sweep : searchFromFront)(scan) : null,
    ])
    this.#scanGroupsFirst = groups > 0 && !areGroupsFirst
    if (this.#scanGroupsFirst) await this.#groups.search(scan)
    if (isSweep) this.#failuresAtSweep = failures
    if (isSweep && startedAt >= this.#fullScansUntil) this.#sweepAt = startedAt + SWEEP_MS
    return scan
  }

  #planClaim(candidate: Candidate, isFront: boolean): { claimed: StoredJob; operation: Operation } {
    const layout = this.#layout
    const { stored, condition, isSuspect } = candidate
    const job = { ...candidate.job, attempts: candidate.job.attempts + 1 }
    const [key, text] = [layout.started(stored.key), JSON.stringify(job)]
    const [claim, pointer] = [layout.claim(job.id), layout.toPointer(stored.key)]
    const success: Operation[] = [
      { put: key, value: text },
      { put: claim, value: this.#name, lease: this.#lease },
    ]
    if (job.key !== undefined)
      success.push({ put: layout.extraDedupEntry(job.key, job.id), value: layout.toPointer(key) })
    if (key !== stored.key) success.push({ delete: stored.key })
    if (isFront) success.push({ put: layout.front, value: pointer })
    if (job.key !== undefined) {
      const dedupEntry = layout.dedupEntry(job.key)
      const compare = [{ key: dedupEntry, value: pointer }]
      success.push({ txn: { compare, success: [{ delete: dedupEntry }] } })
    }
    const unchanged = { key: stored.key, modRevision: stored.modRevision }
    const compare = condition === undefined ? [unchanged] : [unchanged, condition]
    const operation = { txn: { compare, success, failure: [{ get: claim }] } }
    return { claimed: { key, text, job, isSuspect }, operation }
  }

  #hasWon(answer: OperationAnswer | undefined): boolean {
    if (answer?.type !== 'txn') return false
    // If the claim failed because this worker already owns the job, an earlier or duplicate request
    // must have claimed it. Force a full scan to find and start the job.
    if (!answer.succeeded && answer.results[0]?.[0]?.text === this.#name) this.#forceFullScans()
    return answer.succeeded
  }

  async #rescanOnError(request: Promise<TxnOutcome>): Promise<TxnOutcome> {
    try {
      return await request
    } catch (error) {
      this.#forceFullScans()
      throw error
    }
  }

  #forceFullScans(): void {
    this.#sweepAt = 0
    this.#fullScansUntil = this.#store.clock.now() + FULL_SCAN_WINDOW_MS
  }

  /** Moves a malformed entry to the dead-letter queue, with its raw value as the payload. */
  async #moveUnreadable(stored: Stored, cause: unknown): Promise<void> {
    const { key, keyBytes, value = '', modRevision } = stored
    const { link, layout, clock, maxRequestBytes, report } = this.#store
    // Truncate the value so that it fits in a request. JSON escaping can expand one character to
    // six bytes.
    const payload = value.slice(0, maxRequestBytes / 8)
    const job = withFailure({ id: nextJobId(), payload, attempts: 0 }, cause, clock.date())
    const compare = [{ key: keyBytes ?? key, modRevision }]
    const success = [
      { delete: keyBytes ?? key },
      { put: layout.deletionMarker(this.#layout.jobs), value: '' },
      { put: this.#layout.deadJob(job.id), value: JSON.stringify(job) },
    ]
    // Report the entry only if this worker moved it. Another worker may have done so first.
    if ((await link.txn({ compare, success })).succeeded)
      report(
        `the job ${job.id} of ${this.#layout.name} is malformed and was moved to the dead-letter queue`,
        cause,
      )
  }
}
