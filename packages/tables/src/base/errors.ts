/** Error types, and helpers that classify client errors. */
import { Code } from '@coracle/etcd-client'
import { hasCode, hasMessage, isOutage, brandClass } from '@coracle/etcd-client/internal'

/**
 * Error codes. Every code except `OUTCOME_UNKNOWN` guarantees that the transaction did not and will
 * not commit.
 *
 * - `UNIQUE_VIOLATION`: two rows have the same values in a unique index.
 * - `INDEX_NOT_READY`: a new index is still being backfilled.
 * - `TOO_LARGE`: a row or transaction exceeds a server limit.
 * - `UNREADABLE`: a stored key or row is malformed.
 * - `INCOMPATIBLE`: an index differs from its stored definition, or the database format is newer.
 * - `JOB_LOST`: the handler no longer owns the job.
 * - `BUSY`: the process is too overloaded to complete the call in time.
 * - `TIMEOUT`: the call timed out. `cause` is the last error, if any.
 * - `CLOSED`: the database is closed, or the call was cancelled during shutdown.
 * - `OUTCOME_UNKNOWN`: a commit was sent. It may have been applied, or may be applied later.
 */
export type TablesErrorCode =
  | 'UNIQUE_VIOLATION'
  | 'INDEX_NOT_READY'
  | 'TOO_LARGE'
  | 'UNREADABLE'
  | 'INCOMPATIBLE'
  | 'JOB_LOST'
  | 'BUSY'
  | 'TIMEOUT'
  | 'CLOSED'
  | 'OUTCOME_UNKNOWN'

/**
 * An error from a database operation. Error codes are stable across releases, but messages may
 * change.
 */
export class TablesError extends Error {
  static {
    brandClass(this, 'TablesError')
  }

  override readonly name = 'TablesError'
  readonly code: TablesErrorCode
  /** The affected index, as `table.index`. Set for `UNIQUE_VIOLATION` and `INDEX_NOT_READY`. */
  declare readonly index?: string

  constructor(
    code: TablesErrorCode,
    message: string,
    options: { readonly cause?: unknown; readonly index?: string } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause })
    this.code = code
    if (options.index !== undefined) this.index = options.index
  }
}

/**
 * Creates an `OUTCOME_UNKNOWN` error, for a commit that was sent but not acknowledged. The commit
 * may still be in flight, so a later read cannot prove that it failed.
 */
export function unknownOutcome(cause: unknown): TablesError {
  const message =
    'the transaction may have been committed, or may commit later: ' +
    'retry it only with the same idempotencyKey, or if it is idempotent'
  return new TablesError('OUTCOME_UNKNOWN', message, { cause })
}

export function busy(reason: string): TablesError {
  return new TablesError('BUSY', `${reason}; nothing was written, so try again later`)
}

/** `cause` is the error that has stopped the backfill, if any. */
export function notReady(index: string, cause?: TablesError): TablesError {
  if (cause !== undefined) {
    const message = `the index ${index} could not be built: fix the row, and call ready()`
    return new TablesError('INDEX_NOT_READY', message, { index, cause })
  }
  const message = `the index ${index} is still being backfilled: wait for ready()`
  return new TablesError('INDEX_NOT_READY', message, { index })
}

export function isTablesError(error: unknown, ...codes: readonly TablesErrorCode[]): boolean {
  return error instanceof TablesError && codes.includes(error.code)
}

export function tooLarge(reason: string, cause?: unknown): TablesError {
  const advice = 'split it, or raise the server limit and the limits option'
  return new TablesError('TOO_LARGE', `the transaction is too large: ${reason}; ${advice}`, {
    cause,
  })
}

/**
 * Whether a new attempt of the transaction may succeed. In addition to outages, this includes
 * OUT_OF_RANGE, which the server returns for a read at a compacted or future revision.
 */
export function isTransient(error: unknown): boolean {
  return (
    isOutage(error) ||
    hasCode(error, Code.OUT_OF_RANGE, Code.ABORTED) ||
    isTablesError(error, 'TIMEOUT', 'BUSY', 'OUTCOME_UNKNOWN')
  )
}

/** Converts any thrown value to a message. Never throws. */
export function formatError(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message : error)
  } catch {
    return 'an object that cannot be converted to a string'
  }
}

/** Whether the server rejected a request because of its size. */
export function isTooLarge(error: unknown): boolean {
  return hasMessage(error, /too many operations|too large|larger than max/)
}
