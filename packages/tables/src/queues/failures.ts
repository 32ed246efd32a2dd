/** Retry policy and error recording for failed jobs. */
import { checkType, brandClass } from '@coracle/etcd-client/internal'
import { checkOptions } from '../base/checks.ts'
import { formatError, isTablesError } from '../base/errors.ts'
import type { Job } from './definition.ts'

/**
 * Throw this from a job handler to control whether and when the job is retried. The attempt counts
 * towards `maxAttempts`.
 *
 * @example
 * throw new JobError('endpoint deleted', { retry: false })
 * throw new JobError('too many requests', { retryAfterMs: 30_000 })
 */
export class JobError extends Error {
  static {
    brandClass(this, 'JobError')
  }

  override readonly name = 'JobError'
  /** If false, the job moves straight to the dead-letter queue. Default true. */
  readonly retry: boolean
  /** Delay before the next attempt, in milliseconds. Defaults to the worker's backoff. */
  readonly retryAfterMs: number | undefined

  /** Throws a TypeError or RangeError for an invalid option. */
  constructor(
    message: string,
    options: {
      readonly retry?: boolean | undefined
      readonly retryAfterMs?: number | undefined
      readonly cause?: unknown
    } = {},
  ) {
    checkOptions('the options of a JobError', options, ['retry', 'retryAfterMs', 'cause'])
    const { retry = true, retryAfterMs, cause } = options
    checkType('retry', retry, 'boolean')
    if (retryAfterMs !== undefined) checkDelay('retryAfterMs', retryAfterMs)
    super(message, cause === undefined ? {} : { cause })
    this.retry = retry
    this.retryAfterMs = retryAfterMs
  }
}

export interface RetryPolicy {
  readonly maxAttempts: number
  readonly backoffMs: number
}

const MAX_BACKOFF_MS = 3_600_000
const MIN_INDEX_WAIT_MS = 1_000
const MAX_INDEX_WAIT_MS = 60_000
const MAX_ERROR_LENGTH = 500
const MAX_CAUSE_LENGTH = 200
/** Depth limit for `cause` chains, which may be circular. */
const MAX_CAUSES = 4

/**
 * Checks that a delay is a finite number. Negative values are valid, because `runAt - Date.now()`
 * is negative for a time in the past.
 */
export function checkDelay(name: string, delayMs: number): void {
  checkType(name, delayMs, 'number')
  if (!Number.isFinite(delayMs)) throw new RangeError(`${name} must be finite, not ${delayMs}`)
}

/** Returns the retry delay in milliseconds, or null if the job should be dead-lettered. */
export function findDelay(policy: RetryPolicy, attempts: number, error: unknown): number | null {
  const { maxAttempts, backoffMs } = policy
  const jobError = error instanceof JobError ? error : null
  if (attempts >= maxAttempts || jobError?.retry === false) return null
  if (jobError?.retryAfterMs !== undefined) return Math.max(0, jobError.retryAfterMs)
  return Math.min(backoffMs * 2 ** Math.min(attempts - 1, 32), Math.max(backoffMs, MAX_BACKOFF_MS))
}

/**
 * Computes the delay of a worker's jobs that need an unfinished index. The delay is the time that
 * the worker has been postponing jobs, so it doubles with each run of a job, up to one minute.
 */
export class IndexBackoff {
  readonly #minMs: number
  #since = 0
  #lastDueAt = -Infinity

  constructor(backoffMs: number) {
    this.#minMs = Math.max(backoffMs, MIN_INDEX_WAIT_MS)
  }

  nextDelayMs(now: number): number {
    // After a long gap, assume that the earlier index was finished.
    if (now > this.#lastDueAt + MAX_INDEX_WAIT_MS) this.#since = now
    const delayMs = Math.max(this.#minMs, Math.min(now - this.#since, MAX_INDEX_WAIT_MS))
    this.#lastDueAt = now + delayMs
    return delayMs
  }
}

export function withFailure(before: Job, error: unknown, failedAt: number): Job {
  const { cause: _, ...job } = before
  const cause = formatCauses(error).slice(0, MAX_CAUSE_LENGTH)
  const failure = { error: formatError(error).slice(0, MAX_ERROR_LENGTH), failedAt }
  return { ...job, ...failure, ...(cause === '' ? {} : { cause }) }
}

/**
 * Whether a handler failed because an index is being built. A call that timed out during a rebuild
 * has that error as its cause. A JobError is the handler's own decision, so it takes precedence.
 * An index whose build has failed, which the error's own cause shows, is not worth waiting for.
 */
export function isWaitingForIndex(error: unknown): boolean {
  if (error instanceof JobError) return false
  return [error, ...listCauses(error)].some(
    (each) => isTablesError(each, 'INDEX_NOT_READY') && findCause(each) === undefined,
  )
}

function formatCauses(error: unknown): string {
  const messages = listCauses(error).map(formatError)
  return messages.filter((message) => message !== '').join(': ')
}

function listCauses(error: unknown): unknown[] {
  const causes: unknown[] = []
  let cause = findCause(error)
  while (cause !== undefined && causes.length < MAX_CAUSES) {
    causes.push(cause)
    cause = findCause(cause)
  }
  return causes
}

/**
 * Returns an error's cause. For an AggregateError, falls back to the first inner error, because
 * Node.js reports connection failures as an AggregateError with no message.
 */
function findCause(error: unknown): unknown {
  if (error instanceof AggregateError) return error.cause ?? error.errors[0]
  return error instanceof Error ? error.cause : undefined
}
