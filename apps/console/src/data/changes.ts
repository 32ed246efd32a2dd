/**
 * Watches a prefix. The server throttles updates to a few batches per second. While the watch is
 * rejected or silent, the displayed keys are polled.
 */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { Change, ChangeBatch, Key, RequestOf } from '../api.ts'
import { reportChanges, reportWatching } from './keep-current.ts'
import { hasPrefix } from './keys.ts'
import { RequestError } from './request-error.ts'
import { isConnected, post } from './request.ts'
import { login } from './session.ts'

const MAX_CHANGES = 15
const RETRY_MS = 1_000
/** Longer, because the audit log records each denied watch. */
const DENIED_RETRY_MS = 5_000
/** The server sends a batch about once per second while its member is current. */
const SILENCE_MS = 2_500
/** A watch that is silent for this long is replaced, because its connection may be broken. */
const REPLACE_MS = 15_000

/** Sorted newest first. A gap is a period in which the prefix was not watched. */
export const recentChanges = signal<readonly (Change | 'gap')[]>([])
export const isPaused = signal(false)

/** Hidden tabs disconnect, because browsers allow only six connections per host across all tabs. */
const isHidden = signal(document.hidden)
document.addEventListener('visibilitychange', () => (isHidden.value = document.hidden))

let silence: ReturnType<typeof setInterval> | undefined

export function useChanges(request: RequestOf<'changes'>): void {
  const id = JSON.stringify(request)
  // A watch on a broken link can stay open without delivering anything, so it is replaced.
  const isWanted = !isPaused.value && !isHidden.value && isConnected.value
  // Keep `isWatching` set when switching watches, so that the badge does not flicker.
  useEffect(() => {
    if (!isWanted) return undefined
    expectBatch()
    return () => {
      clearInterval(silence)
      reportWatching(false)
    }
  }, [isWanted])
  useEffect(() => {
    const stop = new AbortController()
    let retry: ReturnType<typeof setTimeout> | undefined
    const connect = (prefix: Key): void => {
      follow({ ...request, prefix }, stop.signal).catch((error: unknown) => {
        if (stop.signal.aborted) return
        const { reason } = RequestError.of(error)
        // A link can lead to permitted keys without limiting the search to them.
        if (reason === 'denied' && !hasPrefix(prefix, request.listed))
          return connect(request.listed)
        reportWatching(false)
        markGap()
        const isDenied = reason === 'denied' || reason === 'unauthenticated'
        retry = setTimeout(connect, isDenied ? DENIED_RETRY_MS : RETRY_MS, request.prefix)
      })
    }
    if (isWanted) connect(request.prefix)
    else markGap()
    return () => {
      stop.abort()
      clearTimeout(retry)
      markGap()
    }
  }, [id, isWanted, login.value])
  // Declared last, so that a new list does not start with the previous watch's gap.
  useEffect(() => () => (recentChanges.value = []), [id])
}

function expectBatch(): void {
  clearInterval(silence)
  silence = setInterval(() => {
    reportWatching(false)
    reportChanges(null)
  }, SILENCE_MS)
}

function markGap(): void {
  const changes = recentChanges.peek()
  if (changes[0] !== 'gap') recentChanges.value = ['gap', ...changes]
}

async function follow(request: RequestOf<'changes'>, abort: AbortSignal): Promise<never> {
  const { body } = await post('changes', request, abort)
  const broken = new AbortController()
  const reader = body?.pipeThrough(new TextDecoderStream(), { signal: broken.signal }).getReader()
  // Invalidate all key queries, because changes may have been missed before the watch started.
  reportChanges(null)
  for (let rest = ''; ;) {
    const replace = setTimeout(() => broken.abort(), REPLACE_MS)
    const text = (await reader?.read().finally(() => clearTimeout(replace)))?.value
    if (text === undefined) throw new RequestError('unavailable', 'The watch was closed.')
    const lines = (rest + text).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) {
      const { keys, changes } = JSON.parse(line) as ChangeBatch
      recentChanges.value = [...changes, ...recentChanges.peek()].slice(0, MAX_CHANGES)
      reportChanges(keys)
      reportWatching(true)
      expectBatch()
    }
  }
}
