/**
 * Completes, reschedules and dead-letters jobs.
 *
 * A job's attempt count serves as a fencing token. It is incremented whenever a worker claims the
 * job, and that worker can update the job only while the count is unchanged.
 */
import { TablesError } from '../base/errors.ts'
import type { AttemptCallback } from '../commit/attempt.ts'
import { WriteBuffer } from '../commit/write-buffer.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import { readCatalog } from '../tables/values.ts'
import type { Job } from './definition.ts'
import { listWrites, prefetchDuplicate } from './enqueue.ts'
import { QueueLayout, type StoredJob } from './jobs.ts'

export class JobStore {
  readonly name: string
  readonly layout: QueueLayout
  readonly #store: Store
  readonly #scheduler: Scheduler

  constructor(name: string, store: Store, scheduler: Scheduler) {
    this.name = name
    this.layout = new QueueLayout(store.layout, name)
    this.#store = store
    this.#scheduler = scheduler
  }

  /** Deletes a claimed job within a transaction. Throws JOB_LOST if the job changed. */
  async remove(buffer: WriteBuffer, { key, text, job }: StoredJob): Promise<void> {
    if ((await buffer.get(key)) !== text)
      throw new TablesError(
        'JOB_LOST',
        `the job ${job.id} is no longer owned by this worker: it has already finished, or another worker has claimed it`,
      )
    buffer.set(key, undefined)
    if (job.key !== undefined) buffer.set(this.layout.extraDedupEntry(job.key, job.id), undefined)
    buffer.set(this.layout.claim(job.id), undefined)
    // Mark the group as ready, because a concurrency slot is now free.
    if (job.group !== undefined) buffer.set(this.layout.flag(job.group), '')
  }

  finish(claimed: StoredJob): Promise<void> {
    return this.#replace(claimed, () => {})
  }

  /**
   * Returns a claimed job to the queue, to run again after `delayMs`. `job` is its updated state.
   */
  reschedule(claimed: StoredJob, job: Job, delayMs: number): Promise<void> {
    const { layout } = this
    const dueAt = Math.ceil(this.#store.clock.date() + delayMs)
    // Give the job a new key by adding 1 ms to its due time if necessary. Rewriting the same key
    // would increment the key's version, which workers use to detect crashed attempts.
    const isSame = layout.started(layout.job({ ...job, dueAt })) === claimed.key
    const key = layout.job({ ...job, dueAt: isSame ? dueAt + 1 : dueAt })
    return this.#replace(claimed, async (buffer) => {
      if (job.key !== undefined) await prefetchDuplicate(buffer, layout, job.key)
      for (const write of listWrites(buffer, layout, { key, text: JSON.stringify(job), job }))
        buffer.set(...write)
    })
  }

  moveToDead(claimed: StoredJob, job: Job): Promise<void> {
    const key = this.layout.deadJob(job.id)
    return this.#replace(claimed, (buffer) => buffer.set(key, JSON.stringify(job)))
  }

  async #replace(claimed: StoredJob, write: (buffer: WriteBuffer) => unknown): Promise<void> {
    const body: AttemptCallback = async (attempt) => {
      const buffer = new WriteBuffer(attempt)
      await this.remove(buffer, claimed)
      await readCatalog(buffer)
      await write(buffer)
    }
    const { timeoutMs } = this.#store
    await this.#scheduler.transact(body, { signal: undefined, timeoutMs, isAdmitted: true })
  }
}
