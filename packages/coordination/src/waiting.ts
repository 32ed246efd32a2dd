/** Waits that a signal ends. All reject with the signal's reason. */
import { setMaxListeners } from 'node:events'
import { ClientError, Code } from '@coracle/etcd-client'
import { type Clock, onAbort } from '@coracle/etcd-client/carrier'

/** The client has backed off already; this keeps an immediate failure from spinning. */
export const RETRY_MS = 250

/** A full database takes an operator, or a compaction. */
const FULL_RETRY_MS = 1_000

/** Whether the cluster may answer the same request later. */
export function isTransient(error: unknown): boolean {
  // By text, since a full database and a closed client have the same codes as these.
  if (error instanceof ClientError && /(?:too many requests|cancell?ed)$/.test(error.message))
    return true
  return hasCode(error, Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.UNKNOWN, Code.INTERNAL)
}

export function hasCode(error: unknown, ...codes: readonly number[]): boolean {
  return error instanceof ClientError && codes.includes(error.code)
}

/** Repeats an idempotent request through transient failures. */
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

/** Like `retry`, but also waits until a full database has room, and reports that once. */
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
      if (!(error instanceof ClientError && error.message.endsWith('database space exceeded')))
        throw error
      if (!isReported) report('waiting until the database has room', error)
    }
    await pause(clock, FULL_RETRY_MS, signal)
  }
}

export async function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  await clock.sleep(ms, signal)
  signal.throwIfAborted()
}

/** Whether the error only says that the signal has aborted. Node's own functions wrap the reason. */
export function isAbortOf(signal: AbortSignal, error: unknown): boolean {
  if (!signal.aborted) return false
  return error === signal.reason || (error instanceof Error && error.cause === signal.reason)
}

/** A signal that aborts some time after its source. */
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

/** Like `AbortSignal.any`, which on Node 20 leaks memory for as long as one of the signals lives. */
export function anyOf(
  ...sources: readonly (AbortSignal | undefined)[]
): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController()
  const follow = (): void => {
    const aborted = sources.find((source) => source?.aborted === true)
    if (aborted !== undefined) controller.abort(aborted.reason)
  }
  for (const source of sources) {
    // Any number of waits may share a signal, and Node 20 warns of the eleventh.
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
