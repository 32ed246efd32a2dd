/** What a failure means for a job, and what is kept of it. */
import { recognizeCopies } from '@coracle/etcd-client'
import { checkOptions, checkType } from '../base/checks.ts'
import { formatError } from '../base/errors.ts'
import type { Job } from './definition.ts'

/**
 * A handler throws this to say what should become of its job. The attempt counts towards `maxAttempts`.
 *
 * @example
 * throw new JobError('the endpoint is gone', { retry: false })
 * throw new JobError('too many requests', { retryAfterMs: 30_000 })
 */
export class JobError extends Error {
  static {
    recognizeCopies(this, 'JobError')
  }

  override readonly name = 'JobError'
  /** With false, the job is dead at once. Default true. */
  readonly retry: boolean
  /** The pause before the next attempt, in milliseconds. Default: the worker's backoff. */
  readonly retryAfterMs: number | undefined

  /** Throws a TypeError or a RangeError that names a wrong option. */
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
const MAX_ERROR_LENGTH = 500
const MAX_CAUSE_LENGTH = 200
/** A chain of causes may be a cycle. */
const MAX_CAUSES = 4

/** A delay may be negative, as when it was computed from a time that has passed. */
export function checkDelay(name: string, delayMs: number): void {
  checkType(name, delayMs, 'number')
  if (!Number.isFinite(delayMs)) throw new RangeError(`${name} must be finite, not ${delayMs}`)
}

/** The pause after so many attempts, in milliseconds; null if the job is dead. */
export function findDelay(policy: RetryPolicy, attempts: number, error: unknown): number | null {
  const { maxAttempts, backoffMs } = policy
  const wish = error instanceof JobError ? error : null
  if (attempts >= maxAttempts || wish?.retry === false) return null
  if (wish?.retryAfterMs !== undefined) return Math.max(0, wish.retryAfterMs)
  return Math.min(backoffMs * 2 ** Math.min(attempts - 1, 32), Math.max(backoffMs, MAX_BACKOFF_MS))
}

export function withFailure(before: Job, error: unknown, failedAt: number): Job {
  const { cause: _, ...job } = before
  const cause = formatCauses(error).slice(0, MAX_CAUSE_LENGTH)
  const failure = { error: formatError(error).slice(0, MAX_ERROR_LENGTH), failedAt }
  return { ...job, ...failure, ...(cause === '' ? {} : { cause }) }
}

function formatCauses(error: unknown): string {
  const messages: string[] = []
  let cause = findCause(error)
  for (let depth = 0; cause !== undefined && depth < MAX_CAUSES; depth++) {
    messages.push(formatError(cause))
    cause = findCause(cause)
  }
  return messages.filter((message) => message !== '').join(': ')
}

/** A host with several addresses fails with an AggregateError, whose own message is empty. */
function findCause(error: unknown): unknown {
  if (error instanceof AggregateError) return error.cause ?? error.errors[0]
  return error instanceof Error ? error.cause : undefined
}
