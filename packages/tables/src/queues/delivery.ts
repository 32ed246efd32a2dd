/** One attempt at a job: its handler runs, and how that ends decides what becomes of the job. */
import { captureContext } from '@coracle/etcd-client/carrier'
import { checkType } from '../base/checks.ts'
import { isTablesError } from '../base/errors.ts'
import type { Draft } from '../commit/draft.ts'
import type { Delivery } from './definition.ts'
import { type JobStore, type StoredJob, withError } from './job-store.ts'

export type Handler<Tables> = (payload: unknown, delivery: Delivery<Tables>) => unknown

/** Runs the user's body in a transaction that also removes the job. A nested one has not committed yet. */
export type Finisher<Tables> = (
  removeJob: (draft: Draft) => Promise<void>,
  body: (tables: Tables) => unknown,
) => { readonly isNested: boolean; readonly result: Promise<unknown> }

export interface DeliveryParts<Tables> {
  readonly jobs: JobStore
  readonly handler: Handler<Tables>
  readonly finisher: Finisher<Tables>
  readonly maxAttempts: number
  readonly backoffMs: number
  readonly report: (what: string, cause?: unknown) => void
  /** Repeats a write to the queue through outages. */
  readonly persist: (write: () => Promise<void>) => Promise<void>
}

/** The signal of a handler has two causes, which differ in whether the attempt counts. */
export interface Interruption {
  readonly signal: AbortSignal
  /** Whether the signal has aborted because the worker stops, and not because its claim is lost. */
  readonly isStop: () => boolean
}

type Ending =
  | { readonly type: 'returned' | 'finished' }
  | { readonly type: 'threw' | 'threw-when-finished'; readonly error: unknown }

const MAX_BACKOFF_MS = 3_600_000

/** Resolves when the outcome is stored, or the job is another worker's. */
export async function deliver<Tables>(
  parts: DeliveryParts<Tables>,
  claimed: StoredJob,
  { signal, isStop }: Interruption,
): Promise<void> {
  const { jobs, persist, report, maxAttempts } = parts
  const { job } = claimed
  const uncounted = { ...job, attempts: job.attempts - 1 }
  if (job.attempts > maxAttempts)
    return await fail(parts, claimed, uncounted, new Error('its worker stopped or lost its claim'))
  // An attempt that a deployment cuts short does not count, so deployments kill no jobs.
  const giveBack = (): Promise<void> =>
    unlessLost(persist(() => jobs.reschedule(claimed, uncounted, 0)))
  if (signal.aborted) return await giveBack()
  const ending = await runHandler(parts, claimed, signal)
  if (ending.type === 'returned') await unlessLost(persist(() => jobs.finish(claimed)))
  else if (ending.type === 'threw-when-finished')
    report(`the job ${job.id} of ${jobs.name} is finished, but its handler threw`, ending.error)
  else if (ending.type === 'threw')
    await (isStop() ? giveBack() : fail(parts, claimed, job, ending.error))
}

async function runHandler<Tables>(
  { jobs, handler, finisher }: DeliveryParts<Tables>,
  claimed: StoredJob,
  signal: AbortSignal,
): Promise<Ending> {
  const { id, payload, attempts } = claimed.job
  let isFinished = false
  const finishing = new Set<Promise<unknown>>()
  const commit = async (body: (tables: Tables) => unknown): Promise<unknown> => {
    checkType('body', body, 'function')
    const { isNested, result } = finisher((draft) => jobs.remove(draft, claimed), body)
    const value = await result
    isFinished ||= !isNested
    return value
  }
  const finish: Delivery<Tables>['finish'] = (body) => {
    const finished: Promise<never> = commit(body).finally(() =>
      finishing.delete(finished),
    ) as Promise<never>
    finishing.add(finished)
    return finished
  }
  try {
    // In a context of its own, or an `enterWith` would reach the jobs that start after it.
    await captureContext()(() =>
      handler(structuredClone(payload), { id, attempt: attempts, signal, finish }),
    )
    // If the handler has not awaited `finish`, the job must not end without those writes.
    await Promise.all(finishing)
    return { type: isFinished ? 'finished' : 'returned' }
  } catch (error) {
    return { type: isFinished ? 'threw-when-finished' : 'threw', error }
  }
}

async function fail<Tables>(
  { jobs, persist, report, maxAttempts, backoffMs }: DeliveryParts<Tables>,
  claimed: StoredJob,
  before: StoredJob['job'],
  error: unknown,
): Promise<void> {
  const job = withError(before, error)
  const isDead = job.attempts >= maxAttempts
  const delayMs = Math.min(
    backoffMs * 2 ** Math.min(job.attempts - 1, 32),
    Math.max(backoffMs, MAX_BACKOFF_MS),
  )
  let fate = isDead ? 'is dead' : `runs again in ${delayMs} ms`
  await unlessLost(
    persist(() =>
      isDead ? jobs.moveToDead(claimed, job) : jobs.reschedule(claimed, job, delayMs),
    ),
    () => (fate = 'is no longer with this worker'),
  )
  report(`the job ${job.id} of ${jobs.name} ${fate} after attempt ${job.attempts}`, error)
}

async function unlessLost(write: Promise<void>, onLost = (): unknown => null): Promise<void> {
  try {
    await write
  } catch (error) {
    if (!isTablesError(error, 'JOB_LOST')) throw error
    onLost()
  }
}
