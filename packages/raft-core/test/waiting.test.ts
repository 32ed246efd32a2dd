import { describe, expect, test } from 'vitest'
import { systemEnvironment } from '../src/platform/environment.ts'
import { AbortScope, sleep, unlessAborted } from '../src/platform/waiting.ts'

test('sleep resolves with true when due and false on abort, and cancels its timer', async () => {
  const timers = new Set<() => void>()
  const environment = {
    ...systemEnvironment(),
    after(_: number, due: () => void) {
      timers.add(due)
      return () => timers.delete(due)
    },
  }
  const { signal, listeners } = countedSource()
  const stop = new AbortController()
  const sleeps = [sleep(environment, 1, signal), sleep(environment, 1, stop.signal)]
  stop.abort()
  sleeps.push(sleep(environment, 1, stop.signal))
  expect(timers.size).toBe(1)
  for (const due of timers) due()
  expect(await Promise.all(sleeps)).toEqual([true, false, false])
  expect(listeners.size).toBe(0)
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
