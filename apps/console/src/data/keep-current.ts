/** Schedules query refetches. */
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
const RETRY_MS = 2_000
const MIN_PAUSE_MS = 750
/** Wait this multiple of a query's duration before refetching, to limit server load. */
const PAUSE_FACTOR = 5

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
  let data: Data | undefined
  let isStale = false
  let dueAt = 0
  let pausedUntil = 0

  const start = (): void => {
    current?.abort()
    current = new AbortController()
    isStale = false
    const { signal } = current
    const startedAt = performance.now()
    const finish = (result: Query<Data>): void => {
      if (signal.aborted) return
      const now = performance.now()
      current = null
      data = result.data
      pausedUntil = now + Math.max(MIN_PAUSE_MS, isCheap ? 0 : PAUSE_FACTOR * (now - startedAt))
      dueAt = result.error?.isTemporary ? now + RETRY_MS : Math.max(now + everyMs, pausedUntil)
      show(result)
    }
    // oxlint-disable-next-line no-restricted-properties -- both signals last for one request
    read(timeoutMs ? AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) : signal).then(
      (result) => finish({ data: result }),
      (reason: unknown) => {
        const error = RequestError.of(reason)
        finish({ error, data: error.reason === 'denied' ? undefined : data })
      },
    )
  }
  const timer = setInterval(() => {
    const now = performance.now()
    if (current === null && !document.hidden && (now >= dueAt || (isStale && now >= pausedUntil)))
      start()
  }, TICK_MS)
  const query = {
    refresh: start,
    changed(keys: readonly Key[] | null) {
      isStale ||= below !== undefined && (keys?.some((key) => hasPrefix(key, below)) ?? true)
    },
  }
  if (below !== undefined || everyMs < Infinity) running.add(query)
  start()
  return () => {
    running.delete(query)
    clearInterval(timer)
    current?.abort()
  }
}
