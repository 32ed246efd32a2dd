/** Schedules query refetches. */
import { signal } from '@preact/signals'
import type { Key } from '../api.ts'
import { hasPrefix } from './keys.ts'
import { RequestError } from './request-error.ts'

/**
 * Query state. Both fields are unset while loading. After a transient error, `data` holds the last
 * result.
 */
export interface Query<Data> {
  readonly data?: Data | undefined
  readonly error?: RequestError
  /** Whether a refetch is overdue, so that `data` may be out of date. */
  readonly isLate?: boolean
}

export interface QueryOptions {
  /** Polling interval. */
  readonly everyMs?: number
  /** Refetch when a key with this prefix changes. */
  readonly below?: Key
  /**
   * Slow queries are normally refetched less often to protect the server. Set this flag to opt out
   * if the query is only slow when a member is unresponsive.
   */
  readonly isCheap?: boolean
  /** Request timeout, after which the server is considered disconnected. Default: no limit. */
  readonly timeoutMs?: number
}

const TICK_MS = 250
const RETRY_MS = 1_000
const MIN_PAUSE_MS = 750
/** Wait this multiple of a query's usual duration before refetching, to limit server load. */
const PAUSE_FACTOR = 5
/** A request has stalled if it takes this much longer than usual. */
const STALL_MS = 1_500
/** Longer than the 2 s for which a request waits for an unresponsive peer. */
const LATE_MS = 3_000

/** Whether the watch is delivering batches. Keys are then read linearizably. */
export const isWatching = signal(false)
/** The number of displayed results that lag behind the watched keys, or predate the watch. */
export const outdatedQueries = signal(0)

const running = new Set<{
  changed(keys: readonly Key[] | null): void
  watchChanged(): void
  refresh(): void
}>()

export function reportWatching(value: boolean): void {
  if (value === isWatching.peek()) return
  isWatching.value = value
  for (const query of running) query.watchChanged()
}

/** Invalidates queries affected by the changed keys. Pass null if the keys are unknown. */
export function reportChanges(keys: readonly Key[] | null): void {
  for (const query of running) query.changed(keys)
}

/** Refetches all live queries immediately. Called after the user makes a change. */
export function refreshAll(): void {
  for (const query of running) query.refresh()
}

/**
 * Keeps a query up to date, with at most one request in flight. Pauses while the tab is hidden.
 * Returns a cleanup function.
 */
export function keepCurrent<Data>(
  read: (signal: AbortSignal) => Promise<Data>,
  { everyMs = Infinity, below, isCheap, timeoutMs }: QueryOptions,
  show: (query: Query<Data>) => void,
): () => void {
  let current: AbortController | null = null
  let shown: Query<Data> = {}
  let isOutdated = false
  /** When the next request is due, and when the request in flight was due. */
  let [dueAt, currentDueAt] = [Infinity, Infinity]
  let pausedUntil = 0
  /** When the request in flight should have completed. */
  let expectedAt = Infinity
  /** Whether the displayed result was requested during the current watch. */
  let isConfirmed = false
  /** The shortest of these is the usual duration. The others may include a stall of the server. */
  let lastDurations = [0, 0, 0]

  const usualMs = (): number => (isCheap ? 0 : Math.min(...lastDurations))
  const setOutdated = (value: boolean): void => {
    outdatedQueries.value = outdatedQueries.peek() + Number(value) - Number(isOutdated)
    isOutdated = value
  }
  const update = (result: Query<Data>): void => {
    const now = performance.now()
    // A slow query lags during its pause, but only an unusual wait for the server makes it late.
    const lags = now > Math.min(dueAt, currentDueAt) + LATE_MS || !isConfirmed || !!result.error
    setOutdated(below !== undefined && result.data !== undefined && lags)
    const isLate = now > expectedAt + LATE_MS
    if (result === shown && isLate === (shown.isLate ?? false)) return
    shown = { ...result, isLate }
    show(shown)
  }
  const start = (): void => {
    current?.abort()
    current = new AbortController()
    const { signal: abort } = current
    const startedAt = performance.now()
    currentDueAt = Math.min(dueAt, currentDueAt, startedAt)
    dueAt = Infinity
    expectedAt = Math.min(expectedAt, startedAt + usualMs())
    const finish = (result: Query<Data>): void => {
      if (abort.aborted) return
      const now = performance.now()
      const mustRetry = result.error?.isTemporary
      if (!mustRetry) lastDurations = [...lastDurations.slice(1), now - startedAt]
      // A member that resumes responds before it has caught up, so the next few polls follow quickly.
      const spreadMs = Math.max(...lastDurations) - Math.min(...lastDurations)
      const hasStalled = everyMs < Infinity && spreadMs > STALL_MS
      current = null
      currentDueAt = Infinity
      expectedAt = Infinity
      isConfirmed = isWatching.peek()
      pausedUntil = now + (mustRetry ? RETRY_MS : Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * usualMs()))
      dueAt = Math.min(dueAt, mustRetry || hasStalled ? pausedUntil : now + everyMs)
      update(result)
    }
    // oxlint-disable-next-line no-restricted-properties -- both signals last for one request
    read(timeoutMs ? AbortSignal.any([abort, AbortSignal.timeout(timeoutMs)]) : abort).then(
      (result) => finish({ data: result }),
      (reason: unknown) => {
        const error = RequestError.of(reason)
        finish({ error, data: error.reason === 'denied' ? undefined : shown.data })
      },
    )
  }
  const timer = setInterval(() => {
    if (document.hidden) return
    if (current === null && performance.now() >= Math.max(dueAt, pausedUntil)) start()
    else update(shown)
  }, TICK_MS)
  const query = {
    refresh: start,
    changed(keys: readonly Key[] | null) {
      if (below !== undefined && (keys?.some((key) => hasPrefix(key, below)) ?? true))
        dueAt = Math.min(dueAt, performance.now())
    },
    watchChanged() {
      if (below === undefined) return
      isConfirmed = false
      // A request in flight has the wrong consistency: it may be stale, or wait for a lost quorum.
      if (current !== null || isWatching.peek()) start()
      update(shown)
    },
  }
  if (below !== undefined || everyMs < Infinity) running.add(query)
  start()
  return () => {
    running.delete(query)
    clearInterval(timer)
    current?.abort()
    setOutdated(false)
  }
}
