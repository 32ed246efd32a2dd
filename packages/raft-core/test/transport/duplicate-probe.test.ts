import { expect, test, vi } from 'vitest'
import { type CallSelf, DuplicateProbe } from '../../src/transport/duplicate-probe.ts'
import { unlessAborted } from '../../src/waiting.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'

const hang: CallSelf = (_, signal) => unlessAborted(new Promise(() => {}), signal)

test.each([
  ['refused: duplicate node id: the peer claims to be a, which is this node', true],
  ['refused: it calls itself a, which is this node', true],
  ['refused: wrong node: the peer wants to reach a, this is b', false],
])('the response "%s" means %s', async (response, expected) => {
  const call = () => Promise.reject(new Error(response))
  const probe = new DuplicateProbe(call, virtualTime(), new AbortController().signal)
  expect(await probe.finds('x')).toBe(expected)
})

test('concurrent probes of an unresponsive address share one call, and time out', async () => {
  const call = vi.fn<CallSelf>(hang)
  const probe = new DuplicateProbe(call, virtualTime(), new AbortController().signal)
  const results = Promise.all([probe.finds('x'), probe.finds('x')])
  await pass(5_000)
  expect(await results).toEqual([false, false])
  expect(call).toHaveBeenCalledOnce()
})
