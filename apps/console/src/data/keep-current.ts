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

/** The number of displayed results that lag behind the watched keys. */
export const outdatedQueries = signal(0)

const running = new Set<{ changed(keys: readonly Key[] | null): void; refresh(): void }>()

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
  /** The shortest of these is the usual duration. The others may include a stall of the server. */
  let lastDurations = [0, 0, 0]

  const setOutdated = (value: boolean): void => {
    outdatedQueries.value = outdatedQueries.peek() + Number(value) - Number(isOutdated)
    isOutdated = value
  }
  const update = (result: Query<Data>): void => {
    const isLate = performance.now() > Math.min(dueAt, currentDueAt) + LATE_MS
    if (result === shown && isLate === (shown.isLate ?? false)) return
    shown = { ...result, isLate }
    setOutdated(below !== undefined && shown.data !== undefined && (isLate || !!shown.error))
    show(shown)
  }
  const start = (): void => {
    current?.abort()
    current = new AbortController()
    const { signal: abort } = current
    const startedAt = performance.now()
    currentDueAt = Math.min(dueAt, currentDueAt, startedAt)
    dueAt = Infinity
    const finish = (result: Query<Data>): void => {
      if (abort.aborted) return
      const now = performance.now()
      const mustRetry = result.error?.isTemporary
      if (!mustRetry) lastDurations = [...lastDurations.slice(1), now - startedAt]
      const usualMs = isCheap ? 0 : Math.min(...lastDurations)
      // A member that resumes responds before it has caught up, so the next few polls follow quickly.
      const hasStalled = everyMs < Infinity && Math.max(...lastDurations) > usualMs + STALL_MS
      current = null
      currentDueAt = Infinity
      pausedUntil = now + (mustRetry ? RETRY_MS : Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * usualMs))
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
