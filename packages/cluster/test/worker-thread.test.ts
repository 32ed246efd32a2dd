import { resolveOptions, systemEnvironment } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { virtualTime } from '@coracle/test-clock'
import { tcpTransport } from '@coracle/transport-tcp'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { MemberContext } from '../src/member/context.ts'
import { Lifetime } from '../src/member/lifetime.ts'
import { resolveSettings } from '../src/options.ts'
import { Requests } from '../src/thread/main/requests.ts'
import type { Event, ToMain } from '../src/thread/shared/calls.ts'
import { EventQueue } from '../src/thread/worker/event-queue.ts'
import { Watchdog } from '../src/thread/worker/watchdog.ts'
import { findLeader, startFleet } from './machines.ts'
import { startInRealTime, virtualNetwork } from './support.ts'

test.each([
  ['storage', () => ({ storage: memoryStorage(), location: undefined })],
  ['network', () => ({ network: virtualNetwork() })],
  ['transport', () => ({ transport: tcpTransport })],
  ['environment', () => ({ environment: systemEnvironment() })],
  ['tls', () => ({ address: '127.0.0.1:1', tls: { checkServerIdentity() {} } })],
])('rejects the %s option if it cannot be passed to the worker thread', async (name, options) => {
  const starting = startInRealTime({
    workerThread: true,
    location: 'unused',
    ...(options() as object),
  })
  await expect(starting).rejects.toThrow(`${name} cannot be passed to a worker thread`)
})

test(
  'a leader steps down when its main thread is blocked for 60 s, but not for 2 s',
  LONG,
  async () => {
    const { machines } = await startFleet()
    const { node } = (await findLeader(machines.slice(0, 3))).member
    await node.reconfigure({ leaderPriority: 9 })
    const settings = resolveSettings({
      location: 'unused',
      address: 'a',
      environment: virtualTime(),
      log() {},
    })
    const lifetime = new Lifetime(settings.environment)
    onTestFinished(() => lifetime.end(null))
    const { term } = node.status()
    let block = lifetime.sleep(2_000)
    const watchdog = new Watchdog(node, { settings, lifetime } as MemberContext, () => block)
    await lifetime.sleep(10_000)
    expect(node.status()).toMatchObject({ role: 'leader', term })
    block = lifetime.sleep(60_000)
    for (const ms of [4_000, 50_000]) {
      await lifetime.sleep(ms)
      expect(node.status()).toMatchObject({ role: 'follower', term: term + 1 })
    }
    await lifetime.sleep(30_000)
    expect([node.status().role, watchdog.warning]).toEqual(['leader', null])
  },
)

test('aborted requests count towards the pending limit until the worker responds', async () => {
  const requests = new Requests(resolveOptions({ maxPendingReads: 1, maxPendingProposalBytes: 10 }))
  const send = vi.fn(() => new Promise(() => {}))
  const aborter = new AbortController()
  const waiting = { signal: aborter.signal }
  const pending = [
    requests.run('reads', waiting, send),
    requests.run('proposals', waiting, send, 6),
  ]
  aborter.abort()
  await Promise.allSettled(pending)
  await expect(requests.run('reads', {}, send)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  await expect(requests.run('proposals', {}, send, 6)).rejects.toMatchObject({
    code: 'PROPOSAL_DROPPED',
  })
  expect(send).toHaveBeenCalledTimes(2)
})

test('excess events are dropped with a warning while the main thread is blocked', async () => {
  const sent: Event[] = []
  const main = { notify: (_: string, events: Event[]) => sent.push(...events), async call() {} }
  const queue = new EventQueue(main as unknown as ToMain)
  for (let at = 0; at < 1_500; at++) queue.add(['log', { level: 'info', type: 'any', message: '' }])
  await queue.drain()
  expect(sent.slice(1_000)).toMatchObject([
    ['log', { type: 'events-dropped', fields: { count: 500 } }],
  ])
})
