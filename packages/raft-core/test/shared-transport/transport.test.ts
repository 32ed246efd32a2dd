/** Tests the routing and the peer list of `sharedTransport`, without nodes. */
import { expect, test, vi } from 'vitest'
import { type Message, type OpenSnapshot, type Peer, wrapTransport } from '../../src/index.ts'
import { sleep, unlessAborted } from '../../src/platform/waiting.ts'
import { shareEnvironment } from '../../src/shared-transport/shared-environment.ts'
import { SnapshotScheduler } from '../../src/shared-transport/snapshot-scheduler.ts'
import { appendEntries, commands, installSnapshot, preVote } from '../support/messages.ts'
import { createCluster } from './group-cluster.ts'
import { pass, virtualTime } from './network.ts'

const envelope = { from: 'a', to: 'b', term: 1 }
const peer = (id: string, address = id): Peer => ({ id, address })
const append = (index: number) =>
  appendEntries({ ...envelope, prev: [1, index], entries: commands(index + 1, 1) })
const unopened: OpenSnapshot = () => expect.unreachable()

/** Starts the transport of a group, and records what it receives. */
async function join(
  { shared }: ReturnType<typeof createCluster>['a'],
  name: string,
  peers = [peer('a'), peer('b')],
) {
  const transport = shared.group(name)
  const received: Message[] = []
  const status: string[] = []
  transport.setPeers(peers)
  await transport.start({
    onMessage: (message) => received.push(message),
    onSnapshot: async (message) => void received.push(message),
    onUnreachable() {},
    onUp: () => status.push('up'),
    onDown: () => status.push('down'),
  })
  return { transport, received, status }
}

test('messages and snapshots reach only the running group with exactly the same name', async () => {
  // With this window, all messages but the first wait in a queue.
  const { a, b } = createCluster({ maxInflightBytes: 1 })
  const names = ['\u00E9', 'e\u0301', '\u00C9', '\uFEFF\u00E9', 'closed']
  const senders = await Promise.all(names.map((name) => join(a, name)))
  const receivers = await Promise.all(names.map((name) => join(b, name)))
  await receivers[4]!.transport.close()
  const offer = (at: number) => installSnapshot({ ...envelope, at: [1, at + 1] })
  for (const [at, { transport }] of senders.entries()) transport.send(append(at))
  await pass(100)
  const transfers = await Promise.allSettled(
    senders.map(({ transport }, at) =>
      transport.sendSnapshot(offer(at), unopened, new AbortController()),
    ),
  )
  expect(transfers[4]).toMatchObject({ reason: { code: 'UNAVAILABLE' } })
  expect(receivers.map(({ received }) => received)).toEqual([
    ...[0, 1, 2, 3].map((at) => [append(at), offer(at)]),
    [],
  ])
  // AppendEntries does not show whether the receiver has taken part in the group before.
  expect(b.stopped).toEqual([])
})

test('a peer is up only while it runs the group, so that bootstrap waits for its reply', async () => {
  const { a, b } = createCluster({}, (inner) => ({ ...inner, reportsPeerStatus: true }))
  await join(b, 'other')
  const { transport, status } = await join(a, 'room')
  await pass(100)
  await join(b, 'room')
  await pass(100)
  expect([transport.reportsPeerStatus, status]).toEqual([true, ['down', 'up']])
})

test('a process is trusted only at an address from peers or from a membership', async () => {
  const setPeers = vi.fn<(peers: readonly Peer[], untrusted?: readonly string[]) => void>()
  const { a } = createCluster({}, (inner) => wrapTransport(inner, { setPeers }))
  const stranger = peer('x', 'announced')
  const [first, second] = [await join(a, 'first', []), await join(a, 'second', [])]
  first.transport.setPeers([stranger], ['x'])
  expect(setPeers).toHaveBeenLastCalledWith([stranger], ['x'])
  second.transport.setPeers([peer('x')])
  expect(setPeers).toHaveBeenLastCalledWith([peer('x')], [])
  await second.transport.close()
  expect(setPeers).toHaveBeenLastCalledWith([stranger], ['x'])
  a.shared.setPeers([stranger])
  expect(setPeers).toHaveBeenLastCalledWith([stranger], [])
  a.shared.setPeers([])
  expect(setPeers).toHaveBeenLastCalledWith([stranger], ['x'])
})

test('a corrupt message and a failing onStoppedGroup cause only warnings', async () => {
  const { network, a, b } = createCluster({ onStoppedGroup: () => expect.unreachable('full') })
  await b.shared.start()
  const { transport } = await join(a, 'room')
  transport.send(preVote({ ...envelope, last: [1, 1] }))
  await pass(100)
  const groups = Uint8Array.of(0, 9)
  network.handlers
    .get('b')!
    .onMessage({ ...envelope, type: 'propose', id: 0, commands: [], groups })
  expect(b.warnings).toEqual([
    expect.stringContaining('the onStoppedGroup callback failed'),
    expect.stringContaining('messages from "a" are dropped'),
  ])
})

test('a full queue drops only the messages of the group with the longest queue', async () => {
  const { a, b } = createCluster({ maxInflightBytes: 1, maxQueuedBytes: 1_000 })
  const [flood, quiet] = [await join(a, 'flood'), await join(a, 'quiet')]
  const receivers = [await join(b, 'flood'), await join(b, 'quiet')]
  for (let at = 0; at < 100; at++) (at === 2 ? quiet : flood).transport.send(append(at))
  await pass(100)
  expect(receivers[0]!.received.length).toBeLessThan(20)
  expect(receivers[1]!.received).toEqual([append(2)])
})

test('a one-shot timer does not fire early with a shared timer of the same interval', async () => {
  const environment = createCluster().a.shared.nodeOptions.environment!
  environment.every(100, () => {})
  await pass(60)
  await sleep(environment, 100)
  expect(virtualTime().now()).toBe(160)
})

test('a callback that throws does not keep the callbacks of other groups from running', () => {
  const tasks: (() => void)[] = []
  const shared = shareEnvironment({ ...virtualTime(), schedule: (task) => tasks.push(task) })
  const next = vi.fn<() => void>()
  shared.schedule(() => expect.unreachable('a bug'))
  shared.schedule(next)
  tasks[0]!()
  expect(next).toHaveBeenCalled()
  expect(tasks[1]).toThrow('a bug')
})

test('a snapshot that never opens delays the other transfers by at most 40 seconds', async () => {
  const scheduler = new SnapshotScheduler(virtualTime())
  const history = { wastedSlices: 0, wasInterrupted: false }
  const request = { needsSnapshot: false, onGranted() {} }
  const delays: number[] = []
  for (let attempt = 0; attempt < 6; attempt++) {
    const startMs = virtualTime().now()
    const [slot, other] = [
      scheduler.queue(history, request),
      scheduler.queue({ ...history }, request),
    ]
    const send = async (open: OpenSnapshot, signal: AbortSignal) =>
      void (await unlessAborted(open({ bytes: 0, checksum: 0 }), signal))
    const running = scheduler.run(
      slot,
      send,
      () => new Promise(() => {}),
      new AbortController().signal,
    )
    await expect(running).rejects.toThrow('paused')
    for (const each of [slot, other]) each.release()
    delays.push((virtualTime().now() - startMs) / 1_000)
  }
  expect(delays).toEqual([5, 10, 20, 40, 40, 40])
})
