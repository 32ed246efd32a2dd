/** Abortable sleep and retry helpers. When aborted, they reject with the signal's reason. */
import { setMaxListeners } from 'node:events'
import { ClientError, Code } from '@coracle/etcd-client'
import { type Clock, onAbort } from '@coracle/etcd-client/carrier'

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

/** Whether the request may succeed if retried. */
export function isTransient(error: unknown): boolean {
  // Match these errors by message, because their status codes are ambiguous. For example,
  // RESOURCE_EXHAUSTED can mean "too many requests" (transient) or a full database (not transient).
  if (error instanceof ClientError && /(?:too many requests|cancell?ed)$/.test(error.message))
    return true
  return hasCode(error, Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.UNKNOWN, Code.INTERNAL)
}

/** The equivalent status codes of a `KvStore`'s errors. */
const STORE_CODES = new Map<unknown, number>([
  ['UNAVAILABLE', Code.UNAVAILABLE],
  ['PROPOSAL_DROPPED', Code.UNAVAILABLE],
  ['OUTCOME_UNKNOWN', Code.UNAVAILABLE],
  ['COMPACTED', Code.OUT_OF_RANGE],
  ['LEASE_NOT_FOUND', Code.NOT_FOUND],
])

export function hasCode(error: unknown, ...codes: readonly number[]): boolean {
  const code = error instanceof ClientError ? error.code : STORE_CODES.get(storeCodeOf(error))
  return code !== undefined && codes.includes(code)
}

function storeCodeOf(error: unknown): unknown {
  const isOfStore = error instanceof Error && ['RaftError', 'KvError'].includes(error.name)
  return isOfStore ? Reflect.get(error, 'code') : undefined
}

function isFull(error: unknown): boolean {
  if (error instanceof ClientError) return error.message.endsWith('database space exceeded')
  return storeCodeOf(error) === 'NO_SPACE'
}

/** Retries an idempotent request on transient errors. */
export async function retry<Result>(
  clock: Clock,
  request: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  for (;;) {
    try {
      return await request()
    } catch (error) {
      signal.throwIfAborted()
      if (!isTransient(error)) throw error
    }
    await pause(clock, RETRY_MS, signal)
  }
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
      if (!isFull(error)) throw error
      if (!isReported) report('waiting for free space in the database', error)
    }
    await pause(clock, FULL_RETRY_MS, signal)
  }
}

export async function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  await clock.sleep(ms, signal)
  signal.throwIfAborted()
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
 * Returns a signal that aborts when any source signal aborts. `AbortSignal.any` is not used,
 * because it leaks memory on Node.js 20 with long-lived sources.
 */
export function anyOf(
  ...sources: readonly (AbortSignal | undefined)[]
): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController()
  const follow = (): void => {
    const aborted = sources.find((source) => source?.aborted === true)
    if (aborted !== undefined) controller.abort(aborted.reason)
  }
  for (const source of sources) {
    // Many waiters may share a signal, so disable Node 20's max listeners warning.
    if (source) setMaxListeners(0, source)
    source?.addEventListener('abort', follow)
  }
  follow()
  return {
    signal: controller.signal,
    [Symbol.dispose]() {
      for (const source of sources) source?.removeEventListener('abort', follow)
      controller.abort()
    },
  }
}
