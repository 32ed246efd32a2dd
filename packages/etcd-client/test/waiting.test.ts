import { describe, expect, test } from 'vitest'
import { AbortScope, unlessAborted } from '../src/call/abort.ts'
import { Clock } from '../src/call/clock.ts'

test('Clock.retry stops at a result, a non-retryable error or an abort', async () => {
  const clock = new Clock({})
  const retry = (errors: string[], signal = new AbortController().signal): Promise<string> => {
    const action = () =>
      errors.length > 0 ? Promise.reject(errors.shift()) : Promise.resolve('done')
    return clock.retry(action, (error) => error === 'busy', 1, signal)
  }
  expect(await retry(['busy', 'busy'])).toBe('done')
  await expect(retry(['busy', 'denied'])).rejects.toBe('denied')
  await expect(retry(['busy'], AbortSignal.abort('stopped'))).rejects.toBe('stopped')
})

describe('AbortScope', () => {
  test('aborts with the reason of a source, without aborting the other sources', () => {
    const [first, second] = [new AbortController(), new AbortController()]
    const { signal } = new AbortScope(first.signal, undefined, second.signal)
    expect(signal.aborted).toBe(false)
    second.abort('second')
    expect([signal.reason, first.signal.aborted]).toEqual(['second', false])
  })

  test('starts aborted if a source has already aborted', () => {
    const { signal, listeners } = countedSource()
    expect(new AbortScope(signal, AbortSignal.abort('early'), signal).signal.reason).toBe('early')
    expect(listeners.size).toBe(0)
  })

  test('shares one listener per source, and removes it however the scopes end', () => {
    const { signal, listeners } = countedSource()
    const other = new AbortController()
    const [disposed, aborted] = [new AbortScope(signal), new AbortScope(signal)]
    const linked = new AbortScope(signal, other.signal)
    disposed[Symbol.dispose]()
    aborted.abort()
    expect([disposed.signal.aborted, linked.signal.aborted, listeners.size]).toEqual([
      true,
      false,
      1,
    ])
    other.abort()
    expect(listeners.size).toBe(0)
  })
})

describe('unlessAborted', () => {
  test('settles like the work, and removes its listener', async () => {
    const { signal, listeners } = countedSource()
    expect(await unlessAborted(Promise.resolve(1), signal)).toBe(1)
    await expect(unlessAborted(Promise.reject(new Error('failed')), signal)).rejects.toThrow(
      'failed',
    )
    expect(listeners.size).toBe(0)
  })

  test('rejects with the reason of an abort before or during the wait', async () => {
    const [stop, never] = [new AbortController(), new Promise(() => {})]
    const waiting = unlessAborted(never, stop.signal)
    stop.abort('stopped')
    await expect(waiting).rejects.toBe('stopped')
    await expect(unlessAborted(never, stop.signal)).rejects.toBe('stopped')
  })
})

/** Returns a signal that never aborts, and its current listeners. */
function countedSource(): { signal: AbortSignal; listeners: Set<unknown> } {
  const listeners = new Set<unknown>()
  const signal = Object.assign(new AbortController().signal, {
    addEventListener: (_: string, listener: unknown) => listeners.add(listener),
    removeEventListener: (_: string, listener: unknown) => listeners.delete(listener),
  })
  return { signal, listeners }
}
