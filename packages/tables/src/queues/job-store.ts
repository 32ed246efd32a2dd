/**
 * The stored jobs of one queue, as a worker finds, claims and ends them.
 *
 * A claim only keeps other workers away. What protects a job is its count of attempts, which every claim
 * raises: a worker finishes or postpones a job only if that is still as its own claim left it.
 */
import type { Lease, Operation } from '@coracle/etcd-client'
import { formatError, TablesError } from '../base/errors.ts'
import { Attempt, BinaryKeyError, type Body } from '../commit/attempt.ts'
import type { Changes } from '../commit/changes.ts'
import { Draft } from '../commit/draft.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Stored } from '../commit/snapshot.ts'
import type { Store } from '../commit/store.ts'
import { prefixRange } from '../format/keys.ts'
import { skipPast } from '../tables/listing.ts'
import { peekCatalog, readCatalog } from '../tables/values.ts'
import type { Job } from './definition.ts'
import { nextJobId, parseJob, QueueLayout } from './jobs.ts'

/** A job as it is stored. */
export interface StoredJob {
  readonly key: string
  readonly text: string
  readonly job: Job
  /** Whether its latest attempt has left no outcome, as when it kills its process. */
  readonly isSuspect: boolean
}

export interface Wanted {
  readonly lease: Lease
  readonly count: number
  /** The ids of the jobs that the worker is handling. */
  readonly running: ReadonlySet<string>
  readonly maySuspectRun: boolean
}

export interface Survey {
  /** The worker has claimed these without learning of it, since the answer was lost. */
  readonly claimed: StoredJob[]
  readonly due: StoredJob[]
  /** When the next job is due, in milliseconds since 1970. */
  nextAt: number
  readonly attempt: Attempt
}

export interface JobStoreParts {
  readonly store: Store
  readonly scheduler: Scheduler
  readonly changes: Changes
}

const MAX_ERROR_LENGTH = 500
const ALL = { limit: Infinity, reverse: false }

export class JobStore {
  readonly name: string
  readonly #parts: JobStoreParts
  readonly #store: Store
  readonly #layout: QueueLayout

  constructor(name: string, parts: JobStoreParts) {
    this.name = name
    this.#parts = parts
    this.#store = parts.store
    this.#layout = new QueueLayout(parts.store.layout, name)
  }

  /** The next jobs, of which one at most is a suspect. What is no job goes to the dead on the way. */
  async survey(wanted: Wanted): Promise<Survey> {
    for (;;) {
      try {
        return await this.#survey(wanted)
      } catch (error) {
        if (!(error instanceof BinaryKeyError)) throw error
        await this.#moveUnreadable(error.stored, error)
      }
    }
  }

  /** Resolves when the survey is out of date, or the signal aborts. */
  waitForChange({ attempt }: Survey, signal: AbortSignal): Promise<void> {
    return this.#parts.changes.wait(attempt, signal)
  }

  /** Not as a transaction: workers race for the same jobs, and a lost race must not fail a batch. */
  async claim({ due, attempt }: Survey, lease: Lease): Promise<StoredJob[]> {
    const { link, maxTxnOps, maxRequestBytes } = this.#store
    const wanted: StoredJob[] = []
    const success: Operation[] = []
    let bytes = 0
    for (const { key, job: before, isSuspect } of due.slice(0, maxTxnOps / 2)) {
      const job = { ...before, attempts: before.attempts + 1 }
      const text = JSON.stringify(job)
      bytes += Buffer.byteLength(text + key.repeat(4))
      if (wanted.length > 0 && bytes > maxRequestBytes / 2) break
      const compare = [{ key, modRevision: attempt.snapshot.peek(key)?.modRevision ?? 0 }]
      const puts = [
        { put: key, value: text },
        { put: this.#layout.claim(job.id), value: lease.id.toString(16), lease },
      ]
      wanted.push({ key, text, job, isSuspect })
      success.push({ txn: { compare, success: puts } })
    }
    if (wanted.length === 0) return []
    const { answers } = await link.txn({ success })
    return wanted.filter((_, at) => answers[at]?.type === 'txn' && answers[at].succeeded)
  }

  /** Deletes a claimed job as a part of a transaction. Throws JOB_LOST. */
  async remove(draft: Draft, { key, text, job }: StoredJob): Promise<void> {
    if ((await draft.get(key)) !== text)
      throw new TablesError(
        'JOB_LOST',
        `the job ${job.id} is finished, or another worker has taken it`,
      )
    draft.set(key, undefined)
    draft.set(this.#layout.claim(job.id), undefined)
  }

  finish(claimed: StoredJob): Promise<void> {
    return this.#replace(claimed, () => {})
  }

  /** Makes a claimed job due again after the delay, as `job`. */
  reschedule(claimed: StoredJob, job: Job, delayMs: number): Promise<void> {
    const locate = (dueAt: number): string => this.#layout.job(dueAt, job.id)
    const dueAt = Math.ceil(this.#store.clock.date() + delayMs)
    // Only a new key tells that the attempt has had an outcome.
    const key = locate(dueAt) === claimed.key ? locate(dueAt + 1) : locate(dueAt)
    return this.#replace(claimed, (draft) => draft.set(key, JSON.stringify(job)))
  }

  moveToDead(claimed: StoredJob, job: Job): Promise<void> {
    const key = this.#layout.deadJob(job.id)
    return this.#replace(claimed, (draft) => draft.set(key, JSON.stringify(job)))
  }

  /** Lets any worker take the job, as the end of the lease would. */
  async dropClaim({ job }: StoredJob, lease: Lease): Promise<void> {
    const key = this.#layout.claim(job.id)
    const compare = [{ key, value: lease.id.toString(16) }]
    await this.#store.link.txn({ compare, success: [{ delete: key }] })
  }

  async #survey({ lease, count, running, maySuspectRun }: Wanted): Promise<Survey> {
    const attempt = new Attempt(this.#store, this.#parts.scheduler.takeSnapshot())
    const survey: Survey = { claimed: [], due: [], nextAt: Infinity, attempt }
    // A handler that ends during the reads may still have its claim in the snapshot.
    const passed = new Set(running)
    const holders = await this.#readClaims(attempt)
    let hasSuspect = !maySuspectRun
    for await (const stored of this.#readJobs(attempt, holders.size + passed.size + count)) {
      const parsed = await this.#parse(stored)
      if (parsed === null || passed.has(parsed.job.id)) continue
      const { key, text, job, dueAt } = parsed
      // Another tool may have copied the job, and one request cannot write its claim twice.
      passed.add(job.id)
      const holder = holders.get(this.#layout.claim(job.id))
      const isOwn = holder === lease.id.toString(16)
      if (holder !== undefined && !isOwn) continue
      if (!isOwn && dueAt > this.#store.clock.date()) return { ...survey, nextAt: dueAt }
      // A claim puts the job again under its key, and every outcome removes that key.
      const isSuspect = stored.version > (isOwn ? 2 : 1)
      if (isSuspect && hasSuspect) continue
      hasSuspect ||= isSuspect
      ;(isOwn ? survey.claimed : survey.due).push({ key, text, job, isSuspect })
      if (survey.claimed.length + survey.due.length === count) break
    }
    return survey
  }

  /** The lease that each claim names, by its key. */
  async #readClaims(attempt: Attempt): Promise<Map<string, string>> {
    const { snapshot } = attempt
    await snapshot.open()
    peekCatalog(attempt)
    const found = await attempt.scan(prefixRange(this.#layout.claims), ALL)
    // A claim that another tool has copied without its lease would never end.
    return new Map(found.filter(([key]) => snapshot.peek(key)?.hasLease))
  }

  /** In the order in which they are due. One page is enough unless the worker must pass over suspects. */
  async *#readJobs(attempt: Attempt, firstPage: number): AsyncGenerator<Stored, void> {
    for (let range = prefixRange(this.#layout.jobs), limit = firstPage; ; limit *= 2) {
      const found = await attempt.scan(range, { limit, reverse: false })
      for (const [key] of found) yield attempt.snapshot.peek(key) as Stored
      const last = found[limit - 1]
      if (last === undefined) return
      range = skipPast(range, last[0], false)
    }
  }

  /** Null if it was no job. */
  async #parse(stored: Stored): Promise<(Omit<StoredJob, 'isSuspect'> & { dueAt: number }) | null> {
    const { key, value: text = '' } = stored
    try {
      return { key, text, job: parseJob(key, text), dueAt: this.#layout.parseDueAt(key) }
    } catch (error) {
      await this.#moveUnreadable(stored, error)
      return null
    }
  }

  /**
   * Moves what another program has written into the queue to the dead, with its text as the payload. Not
   * as a transaction, which can name only keys that are UTF-8.
   */
  async #moveUnreadable(stored: Stored, cause: unknown): Promise<void> {
    const { key, keyBytes, value = '', modRevision } = stored
    const { link, layout, maxRequestBytes, report } = this.#store
    // JSON needs up to six bytes for a character.
    const payload = value.slice(0, maxRequestBytes / 8)
    const job = withError({ id: nextJobId(), payload, attempts: 0 }, cause)
    const compare = [{ key: keyBytes ?? key, modRevision }]
    const success = [
      { delete: keyBytes ?? key },
      { put: layout.deletionMarker(this.#layout.jobs), value: '' },
      { put: this.#layout.deadJob(job.id), value: JSON.stringify(job) },
    ]
    // Another worker may be faster.
    if ((await link.txn({ compare, success })).succeeded)
      report(`the job ${job.id} of ${this.name} is dead, since it cannot be read`, cause)
  }

  async #replace(claimed: StoredJob, write: (draft: Draft) => void): Promise<void> {
    const body: Body = async (attempt) => {
      const draft = new Draft(attempt)
      await this.remove(draft, claimed)
      await readCatalog(draft)
      write(draft)
    }
    const { timeoutMs } = this.#store
    await this.#parts.scheduler.transact(body, { signal: undefined, timeoutMs, isAdmitted: true })
  }
}

export function withError(job: Job, error: unknown): Job {
  return { ...job, error: formatError(error).slice(0, MAX_ERROR_LENGTH) }
}
