/** Decides when a query is read again. */
import type { Key } from '../api.ts'
import { RequestError } from './request-error.ts'

/** Loading while it has neither. After a temporary error, `data` is the last result. */
export interface Query<Data> {
  readonly data?: Data | undefined
  readonly error?: RequestError
}

export interface QueryOptions {
  /** Reads again after this time. */
  readonly everyMs?: number
  /** Reads again when a key with this prefix changes. */
  readonly below?: Key
  /** Makes no pauses, because a slow answer comes from waiting for a member and not from work. */
  readonly isCheap?: boolean
  /** Then the server counts as disconnected. Default: no limit. */
  readonly timeoutMs?: number
}

const TICK_MS = 250
const RETRY_MS = 2_000
const MIN_PAUSE_MS = 750
/** A query pauses for this multiple of its duration, so that an open page never keeps a server busy. */
const PAUSE_FACTOR = 5

const running = new Set<{ changed(keys: readonly Key[] | null): void; refresh(): void }>()

/** Reports keys that others have changed; null if it is not known which. */
export function reportChanges(keys: readonly Key[] | null): void {
  for (const query of running) query.changed(keys)
}

/** Reads at once all that is kept current, after a write of this page. */
export function refreshAll(): void {
  for (const query of running) query.refresh()
}

/** Has one request in flight at most, and none while the tab is hidden. Returns the function to stop. */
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
      isStale ||= below !== undefined && (keys?.some((key) => key.startsWith(below)) ?? true)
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
