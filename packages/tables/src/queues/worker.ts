/**
 * Claims the jobs of a queue that are due, and runs a handler for each.
 *
 * A claim only keeps other workers away. What protects a job is its count of attempts, which every claim
 * raises: a worker finishes or postpones a job only if that is still as its own claim left it.
 */
import { Code, type Lease, type Operation } from '@coracle/etcd-client'
import { checkInteger, checkLimit, checkOptions, checkSignal, checkType } from '../base/checks.ts'
import { formatError, hasCode, isFull, isTransient, TablesError } from '../base/errors.ts'
import { pause, persist, RETRY_MS, Scope, Tasks } from '../base/waiting.ts'
import { Attempt, BinaryKeyError } from '../commit/attempt.ts'
import type { Changes } from '../commit/changes.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Stored } from '../commit/snapshot.ts'
import type { Store } from '../commit/store.ts'
import { prefixRange } from '../format/keys.ts'
import { checkFormat } from '../tables/context.ts'
import type { Delivery, Job, WorkOptions } from './definition.ts'
import { nextJobId, parseJob, QueueLayout } from './jobs.ts'

export interface Workplace<Tables> {
  readonly store: Store
  readonly scheduler: Scheduler
  readonly changes: Changes
  /** Runs a transaction in which `first` precedes the user's body. */
  transact(
    first: (attempt: Attempt) => Promise<void>,
    body: (tables: Tables) => unknown,
  ): Promise<unknown>
}

export type Handler<Tables> = (payload: unknown, delivery: Delivery<Tables>) => unknown

/** A job with its place in the queue. */
interface Placed {
  readonly key: string
  readonly text: string
  readonly job: Job
}

const MAX_BACKOFF_MS = 3_600_000
const MAX_ERROR_LENGTH = 500
/** A clock may be set while a timer runs. */
const MAX_SLEEP_MS = 60_000
/** How often a worker tries again while the database is full, or its catalog is damaged. */
const OBSTACLE_RETRY_MS = 1_000

export class Worker<Tables> {
  readonly #place: Workplace<Tables>
  readonly #name: string
  readonly #layout: QueueLayout
  readonly #handler: Handler<Tables>
  readonly #settings: Required<Omit<WorkOptions, 'signal'>>
  /** The ids of the jobs that are being handled. */
  readonly #running = new Set<string>()
  readonly #handlers = new Tasks()
  /** What it has reported that it waits for, if it has started no job since. */
  #awaited: string | null = null
  /** Ends the present wait. */
  #wake = (): void => {}

  constructor(
    place: Workplace<Tables>,
    name: string,
    handler: Handler<Tables>,
    options: WorkOptions,
  ) {
    checkType('handler', handler, 'function')
    checkOptions('the options of work', options, [
      'concurrency',
      'maxAttempts',
      'backoffMs',
      'ttl',
      'signal',
    ])
    const { concurrency = 1, maxAttempts = 10, backoffMs = 1_000, ttl = 10, signal } = options
    checkInteger('concurrency', concurrency, 1)
    checkLimit('maxAttempts', maxAttempts, 1)
    checkInteger('backoffMs', backoffMs, 0)
    checkInteger('ttl', ttl, 1)
    checkSignal(signal)
    this.#place = place
    this.#name = name
    this.#layout = new QueueLayout(place.store.layout, name)
    this.#handler = handler
    this.#settings = { concurrency, maxAttempts, backoffMs, ttl }
  }

  /**
   * Resolves when the signal has aborted and the handlers have ended. Rejects if the cluster refuses, or
   * the database has a later format.
   */
  async run(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      try {
        await this.#runWithLease(stop)
      } catch (error) {
        if (!stop.aborted) await this.#waitOut(error, stop)
      }
    }
  }

  /** Pauses after a failure that may pass, and throws any other. */
  async #waitOut(error: unknown, signal: AbortSignal): Promise<void> {
    if (isTransient(error)) return await pause(RETRY_MS, signal)
    const remedy = findRemedy(error)
    if (remedy === null) throw error
    if (remedy !== this.#awaited)
      this.#place.store.report(`a worker of ${this.#name} waits until ${remedy}`, error)
    this.#awaited = remedy
    await pause(OBSTACLE_RETRY_MS, signal)
  }

  async #runWithLease(stop: AbortSignal): Promise<void> {
    await using lease = await this.#place.store.etcd.lease(this.#settings.ttl, { signal: stop })
    using shift = new Scope(stop, lease.ended)
    try {
      while (!shift.signal.aborted) await this.#step(lease, shift)
    } finally {
      shift.abort()
      await this.#handlers.settled()
    }
  }

  /** Starts what is due, or else waits until that may have changed. */
  async #step(lease: Lease, shift: Scope): Promise<void> {
    using waiting = new Scope(shift.signal)
    this.#wake = () => waiting.abort()
    const free = this.#settings.concurrency - this.#running.size
    if (free === 0) return await pause(MAX_SLEEP_MS, waiting.signal)
    const waitOut = (error: unknown): Promise<void> => this.#waitOut(error, shift.signal)
    try {
      const attempt = new Attempt(this.#place.scheduler.takeSnapshot())
      const { own, due, nextAt } = await this.#survey(attempt, lease, free)
      if (shift.signal.aborted) return
      for (const placed of [...own, ...(await this.#claim(attempt, due, lease))])
        this.#start(placed, shift)
      if (own.length + due.length > 0) return
      const sleep = pause(Math.min(nextAt - Date.now(), MAX_SLEEP_MS), waiting.signal)
      await Promise.race([sleep, this.#place.changes.wait(attempt, waiting.signal)])
    } catch (error) {
      // The lease has ended, and its keep-alive has not noticed yet.
      if (hasCode(error, Code.NOT_FOUND)) shift.abort(error)
      else if (error instanceof BinaryKeyError) await this.#bury(error.stored, error).catch(waitOut)
      else await waitOut(error)
    }
  }

  /** `own` are jobs that this worker has claimed without learning of it, since the answer was lost. */
  async #survey(
    attempt: Attempt,
    lease: Lease,
    free: number,
  ): Promise<{ own: Placed[]; due: Placed[]; nextAt: number }> {
    // A handler that ends during the reads may still have its claim in the snapshot.
    const running = new Set(this.#running)
    const layout = this.#layout
    const { snapshot } = attempt
    await snapshot.open()
    checkFormat({ store: this.#place.store, attempt, mayWrite: false })
    const found = await attempt.scan(prefixRange(layout.claims), {
      limit: Infinity,
      reverse: false,
    })
    // A claim that another tool has copied without its lease would never end.
    const claims = new Map(found.filter(([key]) => snapshot.peek(key)?.hasLease))
    const limit = claims.size + running.size + free
    const own: Placed[] = []
    const due: Placed[] = []
    for (const [key, text] of await attempt.scan(prefixRange(layout.jobs), {
      limit,
      reverse: false,
    })) {
      let job: Job, holder: string | undefined, dueAt: number
      try {
        job = parseJob(key, text)
        holder = claims.get(layout.claim(job.id))
        dueAt = layout.parseDueAt(key)
      } catch (error) {
        await this.#bury(snapshot.peek(key) as Stored, error)
        continue
      }
      if (running.has(job.id) || own.length + due.length === free) continue
      // Another tool may have copied the job, and one request cannot write its claim twice.
      running.add(job.id)
      if (holder === lease.id.toString(16)) own.push({ key, text, job })
      if (holder !== undefined) continue
      if (dueAt > Date.now()) return { own, due, nextAt: dueAt }
      due.push({ key, text, job })
    }
    return { own, due, nextAt: Infinity }
  }

  /**
   * Moves what another program has written into the queue to the dead, with its text as the payload. Not
   * as a transaction, which can name only keys that are UTF-8.
   */
  async #bury({ key, keyBytes, value = '', modRevision }: Stored, cause: unknown): Promise<void> {
    const { etcd, layout, maxRequestBytes, report, closed: signal } = this.#place.store
    // JSON needs up to six bytes for a character.
    const payload = value.slice(0, maxRequestBytes / 8)
    const error = formatError(cause).slice(0, MAX_ERROR_LENGTH)
    const job = { id: nextJobId(), payload, attempts: 0, error }
    const compare = [{ key: keyBytes ?? key, modRevision }]
    const success = [
      { delete: keyBytes ?? key },
      { put: layout.deletionMarker(this.#layout.jobs), value: '' },
      { put: this.#layout.deadJob(job.id), value: JSON.stringify(job) },
    ]
    // Another worker may be faster.
    if ((await etcd.txn({ compare, success }, { signal })).succeeded)
      report(`the job ${job.id} of ${this.#name} is dead, since it cannot be read`, cause)
  }

  /** Not as a transaction: workers race for the same jobs, and a lost race must not fail a batch. */
  async #claim({ snapshot }: Attempt, due: readonly Placed[], lease: Lease): Promise<Placed[]> {
    const { etcd, maxTxnOps, maxRequestBytes, closed: signal } = this.#place.store
    const wanted: Placed[] = []
    const success: Operation[] = []
    let bytes = 0
    for (const { key, job: before } of due.slice(0, maxTxnOps / 2)) {
      const job = { ...before, attempts: before.attempts + 1 }
      const text = JSON.stringify(job)
      bytes += Buffer.byteLength(text + key.repeat(4))
      if (wanted.length > 0 && bytes > maxRequestBytes / 2) break
      const claim = this.#layout.claim(job.id)
      const compare = [{ key, modRevision: snapshot.peek(key)?.modRevision ?? 0 }]
      const puts = [
        { put: key, value: text },
        { put: claim, value: lease.id.toString(16), lease },
      ]
      wanted.push({ key, text, job })
      success.push({ txn: { compare, success: puts } })
    }
    if (wanted.length === 0) return []
    const { answers } = await etcd.txn({ success }, { signal })
    return wanted.filter((_, at) => answers[at]?.type === 'txn' && answers[at].succeeded)
  }

  #start(placed: Placed, shift: Scope): void {
    const { id } = placed.job
    this.#awaited = null
    this.#running.add(id)
    const handled = this.#handle(placed, shift.signal)
      .catch((error: unknown) => {
        if (isLost(error)) return
        this.#place.store.report(`the job ${id} of ${this.#name} will be delivered again`, error)
        // Only the end of the lease gives the claim up.
        shift.abort(error)
      })
      .finally(() => {
        this.#running.delete(id)
        this.#wake()
      })
    this.#handlers.add(handled)
  }

  async #handle(placed: Placed, signal: AbortSignal): Promise<void> {
    const { id, payload, attempts } = placed.job
    const { maxAttempts } = this.#settings
    if (attempts > maxAttempts) {
      const job = { ...placed.job, attempts: attempts - 1 }
      return await this.#fail(
        { ...placed, job },
        new Error('its worker stopped or lost its claim'),
        signal,
      )
    }
    let isFinished = false
    const finishing = new Set<Promise<unknown>>()
    const finish = <Result>(
      body: (tables: Tables) => Result | PromiseLike<Result>,
    ): Promise<Result> => {
      const commit = async (): Promise<Result> => {
        checkType('body', body, 'function')
        const result = await this.#place.transact((attempt) => this.#remove(attempt, placed), body)
        isFinished = true
        return result as Result
      }
      const finished: Promise<Result> = commit().finally(() => finishing.delete(finished))
      finishing.add(finished)
      return finished
    }
    try {
      signal.throwIfAborted()
      await this.#handler(structuredClone(payload), { id, attempt: attempts, signal, finish })
      // If the handler has not awaited `finish`, the job must not end without those writes.
      await Promise.all(finishing)
    } catch (error) {
      if (isFinished)
        this.#place.store.report(
          `the job ${id} of ${this.#name} is finished, but its handler threw`,
          error,
        )
      else if (signal.aborted) await this.#release(placed)
      else await this.#fail(placed, error, signal)
      return
    }
    if (!isFinished) await persist(() => finish(() => {}), signal)
  }

  /** An attempt that the worker itself has cut short does not count, so deployments kill no jobs. */
  async #release(placed: Placed): Promise<void> {
    const job = { ...placed.job, attempts: placed.job.attempts - 1 }
    await this.#move(placed, this.#layout.job(Date.now(), job.id), job)
  }

  async #fail(placed: Placed, error: unknown, signal: AbortSignal): Promise<void> {
    const { maxAttempts, backoffMs } = this.#settings
    const job = { ...placed.job, error: formatError(error).slice(0, MAX_ERROR_LENGTH) }
    const isDead = job.attempts >= maxAttempts
    const delayMs = Math.min(
      backoffMs * 2 ** Math.min(job.attempts - 1, 32),
      Math.max(backoffMs, MAX_BACKOFF_MS),
    )
    const key = isDead
      ? this.#layout.deadJob(job.id)
      : this.#layout.job(Date.now() + delayMs, job.id)
    await persist(() => this.#move(placed, key, job), signal)
    const fate = isDead ? 'is dead' : `runs again in ${delayMs} ms`
    this.#place.store.report(
      `the job ${job.id} of ${this.#name} ${fate} after attempt ${job.attempts}`,
      error,
    )
  }

  async #move(placed: Placed, key: string, job: Job): Promise<void> {
    const move = async (attempt: Attempt): Promise<void> => {
      await this.#remove(attempt, placed)
      attempt.set(key, JSON.stringify(job))
    }
    await this.#place.transact(move, () => {})
  }

  async #remove(attempt: Attempt, { key, text, job }: Placed): Promise<void> {
    if ((await attempt.get(key)) !== text)
      throw new TablesError(
        'JOB_LOST',
        `the job ${job.id} is finished, or another worker has taken it`,
      )
    attempt.set(key, undefined)
    attempt.set(this.#layout.claim(job.id), undefined)
  }
}

/** What must happen before a worker can go on after this error; null if waiting does not help. */
function findRemedy(error: unknown): string | null {
  if (isFull(error)) return 'there is space'
  return error instanceof TablesError && error.code === 'UNREADABLE' ? 'a key is repaired' : null
}

function isLost(error: unknown): boolean {
  return error instanceof TablesError && error.code === 'JOB_LOST'
}
