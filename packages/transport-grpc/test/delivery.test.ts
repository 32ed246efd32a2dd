/** Quick versions of the long delivery tests in conformance.test.ts. */
import { beat } from '@coracle/test-transport'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { startNode } from './nodes.ts'

test('delivers a burst of messages intact and in order', async () => {
  const [a, b] = await Promise.all([startNode('a'), startNode('b')])
  a.transport.setPeers([{ id: 'b', address: b.address }])
  await until(() => a.events.some(({ type }) => type === 'peer-connected'))
  const rounds = Array.from({ length: 200 }, (_, at) => at + 1)
  for (const round of rounds) beat(a.transport, round)
  await until(() => b.received.length >= rounds.length || a.unreachable.length > 0)
  expect(b.received.map((message) => 'round' in message && message.round)).toEqual(rounds)
})

test('delivered messages no longer count towards maxQueuedBytes', async () => {
  const [a, b] = await Promise.all([startNode('a', { maxQueuedBytes: 4_096 }), startNode('b')])
  a.transport.setPeers([{ id: 'b', address: b.address }])
  await until(() => a.events.some(({ type }) => type === 'peer-connected'))
  const commands = [new Uint8Array(1_024)]
  for (let id = 1; id <= 10; id++) {
    a.transport.send({ type: 'propose', from: 'a', to: 'b', term: 1, id, commands })
    await until(() => b.received.length === id || a.unreachable.length > 0)
  }
  expect(b.received).toHaveLength(10)
})
