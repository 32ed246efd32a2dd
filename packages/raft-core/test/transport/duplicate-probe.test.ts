import { describe, expect, test, vi } from 'vitest'
import { sleep, unlessAborted } from '../../src/platform/waiting.ts'
import { type CallSelf, DuplicateProbe } from '../../src/transport/duplicate-probe.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'

const hang: CallSelf = (_, signal) => unlessAborted(new Promise(() => {}), signal)

test.each([
  ['refused: duplicate node id: the peer claims to be a, which is this node', true],
  ['refused: it calls itself a, which is this node', true],
  ['refused: wrong node: the peer wants to reach a, this is b', false],
])('the response "%s" means %s', async (response, expected) => {
  const call = () => Promise.reject(new Error(response))
  const probe = new DuplicateProbe(call, virtualTime(), new AbortController().signal, vi.fn())
  expect(await probe.finds('x')).toBe(expected)
})

test('concurrent probes of an unresponsive address share one call, and time out', async () => {
  const call = vi.fn<CallSelf>(hang)
  const probe = new DuplicateProbe(call, virtualTime(), new AbortController().signal, vi.fn())
  const results = Promise.all([probe.finds('x'), probe.finds('x')])
  await pass(5_000)
  expect(await results).toEqual([false, false])
  expect(call).toHaveBeenCalledOnce()
})

test('a duplicate that has stopped is not found by the next probe', async () => {
  const call = vi
    .fn<CallSelf>()
    .mockRejectedValueOnce(new Error('the peer claims to be a, which is this node'))
    .mockRejectedValue(new Error('connect ECONNREFUSED'))
  const probe = new DuplicateProbe(call, virtualTime(), new AbortController().signal, vi.fn())
  expect([await probe.finds('x'), await probe.finds('x')]).toEqual([true, false])
})

describe('with a slow name lookup', () => {
  /** Like a transport, the call waits for the same lookup. */
  function slowProbe(lookupMs: number) {
    const found = sleep(virtualTime(), lookupMs, new AbortController().signal).then(() => [])
    const call: CallSelf = async (_, signal) => {
      await unlessAborted(found, signal)
      throw new Error('duplicate node id: the peer claims to be a, which is this node')
    }
    return new DuplicateProbe(
      call,
      virtualTime(),
      new AbortController().signal,
      vi.fn(),
      () => found,
    )
  }

  test.each([
    ['a.test:1', 5_000, false, true, 5_000],
    ['10.0.0.1:1,https://a.test:1', 8_000, false, true, 8_000],
    ['a.test:1', 60_000, false, false, 9_000],
    ['a.test:1', 5_000, true, false, 2_000],
    ['10.0.0.1:1,[::1]:1,unix://a', 5_000, false, false, 2_000],
  ])(
    '%s after %i ms (best effort: %s) is found: %s, in %i ms',
    async (address, lookupMs, isBestEffort, expected, afterMs) => {
      const results: boolean[] = []
      const finding = slowProbe(lookupMs)
        .finds(address, isBestEffort)
        .then((found) => results.push(found))
      await pass(afterMs - 200)
      expect(results).toEqual([])
      await pass(400)
      expect(results).toEqual([expected])
      await finding
    },
  )

  test('a best-effort result does not answer a full probe', async () => {
    const probe = slowProbe(5_000)
    const results = Promise.all([probe.finds('a.test:1', true), probe.finds('a.test:1')])
    await pass(6_000)
    expect(await results).toEqual([false, true])
  })
})

test.each([
  ['hangs', false, ['COPY_CHECK_INCOMPLETE']],
  ['EAI_AGAIN', false, ['COPY_CHECK_INCOMPLETE']],
  ['ENOTFOUND', false, []],
  ['hangs', true, []],
])('a lookup with the result %s (best effort: %s) warns %j', async (code, isBestEffort, codes) => {
  const error = Object.assign(new Error(code), { code })
  const lookUp = () => (code === 'hangs' ? new Promise<never>(() => {}) : Promise.reject(error))
  const warned: string[] = []
  const warn = (_: string, each: string) => void warned.push(each)
  const probe = new DuplicateProbe(hang, virtualTime(), new AbortController().signal, warn, lookUp)
  const finding = probe.finds('a.test:1', isBestEffort)
  await pass(10_000)
  expect([await finding, warned]).toEqual([false, codes])
})

test('a successful lookup causes no warning', async () => {
  const [warn, { signal }] = [vi.fn(), new AbortController()]
  const finding = new DuplicateProbe(hang, virtualTime(), signal, warn, async () => []).finds('a:1')
  await pass(10_000)
  expect([await finding, warn.mock.calls]).toEqual([false, []])
})
