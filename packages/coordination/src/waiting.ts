/** Retry policy. When aborted, a retry loop rejects with the signal's reason. */
import { ClientError, Code } from '@coracle/etcd-client'
import {
  type Clock,
  isClientShutdown,
  isFull,
  isOutage,
  onAbort,
} from '@coracle/etcd-client/internal'
import { MAX_SKEW_MS } from './step.ts'

/**
 * Delay between retries. A short fixed delay is enough, because the etcd client also applies its
 * own backoff.
 */
export const RETRY_MS = 250

/**
 * Retry delay when the database is full. The delay is longer because freeing space requires
 * compaction or operator action.
 */
const FULL_RETRY_MS = 1_000

/**
 * Maximum time to sleep before checking the clock again. A single long timer would not notice
 * system clock changes, and would overflow after 24 days.
 */
const MAX_PAUSE_MS = 10_000

/**
 * Like `isOutage`, but also recognizes the errors of a `KvStore`, and excludes those of a client
 * whose in-process server has closed.
 */
export function isStoreOutage(error: unknown): boolean {
  if (isClientShutdown(error)) return false
  return isOutage(error) || hasStoreCode(error, Code.UNAVAILABLE)
}

/** The equivalent status codes of a `KvStore`'s errors. */
const STORE_CODES = new Map<unknown, number>([
  ['UNAVAILABLE', Code.UNAVAILABLE],
  ['PROPOSAL_DROPPED', Code.UNAVAILABLE],
  ['OUTCOME_UNKNOWN', Code.UNAVAILABLE],
  ['COMPACTED', Code.OUT_OF_RANGE],
  ['LEASE_NOT_FOUND', Code.NOT_FOUND],
])

/** Like `hasCode`, but also recognizes the errors of a `KvStore`. */
export function hasStoreCode(error: unknown, ...codes: readonly number[]): boolean {
  const code = error instanceof ClientError ? error.code : STORE_CODES.get(storeCodeOf(error))
  return code !== undefined && codes.includes(code)
}

function storeCodeOf(error: unknown): unknown {
  const isOfStore = error instanceof Error && ['RaftError', 'KvError'].includes(error.name)
  return isOfStore ? Reflect.get(error, 'code') : undefined
}

/** Retries an idempotent request during an outage. */
export function retry<Result>(
  clock: Clock,
  request: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  return clock.retry(request, (error) => signal.aborted || isStoreOutage(error), RETRY_MS, signal)
}

/**
 * Like `retry`, but also retries if the database is full. Reports the full database to `onError`
 * only once.
 */
export async function retryWhileFull<Result>(
  clock: Clock,
  request: () => Promise<Result>,
  signal: AbortSignal,
  report: (consequence: string, cause: unknown) => void,
): Promise<Result> {
  for (let isReported = false; ; isReported = true) {
    try {
      return await retry(clock, request, signal)
    } catch (error) {
      if (!isFull(error) && storeCodeOf(error) !== 'NO_SPACE') throw error
      if (!isReported) report('waiting for free space in the database', error)
    }
    await clock.sleepOrThrow(FULL_RETRY_MS, signal)
  }
}

/**
 * Whether the error was caused by aborting this signal. Also checks `error.cause`, because Node.js
 * APIs wrap the abort reason in an AbortError.
 */
export function isAbortOf(signal: AbortSignal, error: unknown): boolean {
  if (!signal.aborted) return false
  return error === signal.reason || (error instanceof Error && error.cause === signal.reason)
}

/** Returns a signal that aborts `graceMs` after `source` does. */
export function afterGrace(
  clock: Clock,
  source: AbortSignal,
  graceMs: number,
): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController()
  let stopTimer = (): void => {}
  const stopListening = onAbort(source, () => {
    stopTimer = clock.after(graceMs, () => controller.abort(source.reason))
  })
  return {
    signal: controller.signal,
    [Symbol.dispose]() {
      stopListening()
      stopTimer()
    },
  }
}

/**
 * Sleeps until `time`. Returns false if the clock jumps backwards, in which case the caller must
 * recompute the next run time.
 */
export async function pauseUntil(
  clock: Clock,
  time: number,
  signal: AbortSignal,
): Promise<boolean> {
  const began = clock.date()
  for (let now = began; now < time; now = clock.date()) {
    if (now < began - MAX_SKEW_MS) return false
    await clock.sleepOrThrow(Math.min(time - now, MAX_PAUSE_MS), signal)
  }
  return true
}
