/**
 * The state of one search for runnable jobs. The worker then claims all the jobs it found in a
 * single request.
 */
import type { Condition, Txn } from '@coracle/etcd-client'
import { TablesError } from '../base/errors.ts'
import type { Attempt } from '../commit/attempt.ts'
import type { ScanOptions, Stored } from '../commit/snapshot.ts'
import type { Range } from '../format/keys.ts'
import { parseJob, type QueueLayout, type StoredJob } from './jobs.ts'

export interface Wanted {
  readonly count: number
  /** Ids of the jobs currently running in this worker. */
  readonly running: ReadonlySet<string>
  readonly maySuspectRun: boolean
}

export interface DatedJob extends Omit<StoredJob, 'isSuspect'> {
  readonly dueAt: number
  readonly stored: Stored
}

export interface Candidate extends DatedJob, StoredJob {
  /**
   * Whether this worker already owns the job. This happens when the response to a claim request is
   * lost.
   */
  readonly isOwn?: boolean
  /** Whether to advance the queue's shared scan cursor when this job is claimed. */
  readonly isFront?: boolean
  /** An additional precondition for the claim. */
  readonly condition?: Condition
}

/** Thrown when a queue contains a malformed entry written by an external tool. */
export class MalformedEntryError extends Error {
  readonly stored: Stored

  constructor(stored: Stored, cause: unknown) {
    super(`the key ${stored.key} cannot be read`, { cause })
    this.stored = stored
  }
}

/**
 * The maximum number of jobs to claim per request, as a fraction of `maxTxnOps`. The remaining
 * operations are reserved for each claim's nested transaction.
 */
const SHARE_OF_OPERATIONS = 0.5
const MAX_JOBS = 64
/** Upper bound on the number of keys sent to claim one job. Used to estimate the request size. */
const KEYS_PER_CLAIM = 10

export class JobScan {
  readonly attempt: Attempt
  readonly layout: QueueLayout
  readonly found: Candidate[] = []
  /** Pending updates to the job groups' ready flags and timers. */
  readonly groupUpdates: Txn[] = []
  /** The snapshot revision. */
  readonly revision: number
  /** The next job's due time, in milliseconds since the Unix epoch. */
  nextAt: number = Infinity
  /** Number of running jobs across all workers. May be left at 0 if the scan stops early. */
  claims = 0
  /** The id of the worker that is scanning the queue. */
  readonly worker: string
  readonly #wanted: Wanted
  #capacity: number
  #bytes = 0

  /** Copy `wanted.running` first, then open the snapshot, then call this constructor. */
  constructor(attempt: Attempt, layout: QueueLayout, wanted: Wanted, worker: string) {
    this.attempt = attempt
    this.layout = layout
    this.revision = attempt.snapshot.revision
    this.worker = worker
    this.#wanted = wanted
    this.#capacity = Math.min(
      wanted.count,
      MAX_JOBS,
      Math.floor(attempt.store.maxTxnOps * SHARE_OF_OPERATIONS),
    )
  }

  /** How many more jobs can be added to the result. */
  get capacity(): number {
    return this.#capacity
  }

  /**
   * Whether a job is due. For a future job, also updates `nextAt`, the worker's next wake-up time.
   */
  isDue(dueAt: number): boolean {
    if (dueAt <= this.attempt.store.clock.date()) return true
    this.nextAt = Math.min(this.nextAt, dueAt)
    return false
  }

  /** Whether the job was running in this worker when the scan began. */
  isRunning(id: string): boolean {
    return this.#wanted.running.has(id)
  }

  /**
   * Whether the job can be claimed together with the jobs found so far. Rejects duplicates, and
   * allows at most one suspected poison job. The caller must check capacity.
   */
  accepts({ job, isSuspect }: Candidate, others: readonly Candidate[] = []): boolean {
    const before = [...this.found, ...others]
    // Skip a job whose id was already seen, because a `txn` cannot write the same key twice. Only
    // an external tool can create jobs with duplicate ids.
    if (this.isRunning(job.id) || before.some((each) => each.job.id === job.id)) return false
    return !isSuspect || (this.#wanted.maySuspectRun && !before.some((each) => each.isSuspect))
  }

  /** Adds a job to the scan result if it is eligible and fits in the claim request. */
  offer(candidate: Candidate): void {
    const { key, text, job } = candidate
    if (this.#capacity === 0 || !this.accepts(candidate)) return
    const dedupEntry = job.key === undefined ? '' : this.layout.dedupEntry(job.key)
    this.#bytes += Buffer.byteLength(text + key.repeat(KEYS_PER_CLAIM) + dedupEntry.repeat(3))
    if (this.found.length > 0 && this.#bytes > this.attempt.store.maxRequestBytes / 2) {
      this.#capacity = 0
      return
    }
    this.found.push(candidate)
    this.#capacity--
  }

  /** Scans and parses a range. Throws a {@link MalformedEntryError} if `parse` throws. */
  async read<Value>(
    range: Range,
    options: ScanOptions,
    parse: (stored: Stored) => Value,
  ): Promise<Value[]> {
    const found = await this.attempt.scan(range, options)
    return found.map(([key]) => {
      const stored = this.attempt.snapshot.peek(key) as Stored
      try {
        return parse(stored)
      } catch (error) {
        throw new MalformedEntryError(stored, error)
      }
    })
  }

  readJobs(range: Range, options: ScanOptions): Promise<DatedJob[]> {
    return this.read(range, options, (stored) => {
      const { key, value: text = '' } = stored
      const [job, position] = [parseJob(key, text), this.layout.parseJobKey(key)]
      if (position !== null && position.group === job.group)
        return { key, text, job, dueAt: position.dueAt, stored }
      throw new TablesError('UNREADABLE', `the key ${key} is not a valid job key`)
    })
  }
}
