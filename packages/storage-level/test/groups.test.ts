/** Tests `sharedTransport` with real nodes, in virtual time. */
import {
  bootstrapMembership,
  type Message,
  type RaftEvent,
  type SharedTransportOptions,
  sharedTransport,
  sleep,
  type StartedNode,
  startNode,
  type StartOptions,
  type StateMachine,
  type StoppedGroup,
  type Transport,
  wrapTransport,
} from '@coracle/raft-core'
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import { until, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'

const IDS = ['a', 'b', 'c']
const COMMAND = Uint8Array.of(1)

const membershipOf = (ids: readonly string[]) =>
  bootstrapMembership(ids.map((id) => ({ id, address: id })))
const pass = (ms: number) => sleep(virtualTime(), ms)

/** Counts commands, and throws on an empty one. Its snapshot has this many chunks. */
function counter(chunks = 1): StateMachine<number> {
  let count = 0
  return {
    durableIndex: 0,
    apply: (commands) =>
      commands.map(({ data }) => {
        if (data.length === 0) throw new Error('poison')
        return ++count
      }),
    async *snapshot() {
      for (let at = 0; at < chunks; at++) yield Uint8Array.of(count)
    },
    async restore(source) {
      for await (const [byte = 0] of source) count = byte
    },
  }
}

/** Limits each link to 1 MB/s of bulk data, and each snapshot transfer to 10 chunks per second. */
function throttle(inner: Transport): Transport {
  const busyUntil = new Map<string, number>()
  const time = virtualTime()
  return wrapTransport(inner, {
    send(message) {
      if (message.type !== 'propose' || message.urgent) return inner.send(message)
      const end =
        Math.max(time.now(), busyUntil.get(message.to) ?? 0) + (message.groups?.length ?? 0) / 1_000
      busyUntil.set(message.to, end)
      time.after?.(end - time.now(), () => inner.send(message))
    },
    sendSnapshot: (message, open, options) =>
      inner.sendSnapshot(
        message,
        async (held) => {
          const { offset, chunks } = await open(held)
          async function* slowly() {
            for await (const chunk of chunks) yield await pass(100).then(() => chunk)
          }
          return { offset, chunks: slowly() }
        },
        options,
      ),
  })
}

function createCluster(options: SharedTransportOptions = {}, wrap = (inner: Transport) => inner) {
  const network = memoryNetwork({ environment: virtualTime() })
  const events: (RaftEvent & { group: string })[] = []
  const disks = new Map<string, MemoryDisk>()

  function startProcess(id: string) {
    const stopped: StoppedGroup[] = []
    const warnings: string[] = []
    const nodes = new Map<string, StartedNode<number>>()
    const closers = new Map<string, () => Promise<void>>()
    const shared = sharedTransport(wrap(network.transport(id)), {
      id,
      environment: virtualTime(),
      onStoppedGroup: (group) => stopped.push(group),
      onWarning: (message) => warnings.push(message),
      ...options,
    })
    const close = async (): Promise<void> => {
      await shared.close()
      for (const stop of closers.values()) await stop()
    }
    onTestFinished(close)
    async function start(group: string, own: Partial<StartOptions<number>> = {}) {
      const disk = disks.get(`${id} ${group}`) ?? memoryDisk()
      disks.set(`${id} ${group}`, disk)
      const [storage, transport] = [disk.open(), shared.group(group)]
      const node = await startNode({
        ...shared.nodeOptions,
        storage,
        transport,
        stateMachine: counter(),
        membership: membershipOf(IDS),
        trace: (event) => /^(role|snapshot)-/.test(event.type) && events.push({ ...event, group }),
        ...own,
      })
      nodes.set(group, node)
      closers.set(group, async () => {
        for (const resource of [node, transport, storage]) await resource[Symbol.asyncDispose]()
      })
      return node
    }
    const stop = (group: string) => closers.get(group)!()
    return {
      id,
      shared,
      stopped,
      warnings,
      start,
      stop,
      close,
      node: (group: string) => nodes.get(group)!,
    }
  }

  const processes = IDS.map(startProcess)
  async function startGroup(
    group: string,
    own: (id: string) => Partial<StartOptions<number>> = () => ({}),
  ) {
    for (const each of processes) await each.start(group, own(each.id))
    await processes[0]!.node(group).read()
  }
  const [a, b, c] = [processes[0]!, processes[1]!, processes[2]!]
  return { network, events, startProcess, startGroup, a, b, c }
}

test('groups with different members keep their commands apart, and change independently', async () => {
  const { a, b, c, startGroup } = createCluster()
  await startGroup('all')
  const alone = await b.start('alone', { membership: membershipOf(['b']) })
  for (const { node } of [a, b, c]) await node('all').propose(COMMAND)
  await c.start('alone', { membership: undefined, contacts: [{ id: 'b', address: 'b' }] })
  await alone.read()
  await alone.addMember({ id: 'c', address: 'c' })
  expect((await c.node('alone').propose(COMMAND)).result).toBe(1)
  await alone.changeMembership([{ type: 'remove', id: 'c' }])
  await c.stop('alone')
  expect((await c.node('all').propose(COMMAND)).result).toBe(4)
  expect(a.stopped).toEqual([])
})

test('the heartbeats of all groups share a message', async () => {
  const { network, startGroup } = createCluster()
  for (let group = 0; group < 20; group++) await startGroup(`${group}`)
  await pass(1_000)
  const sent: Message[] = []
  network.intercept((message) => (sent.push(message), message))
  await pass(1_000)
  // In each of ten ticks, each process sends at most heartbeats and replies to each of two peers.
  expect(sent.length).toBeLessThanOrEqual(10 * 3 * 2 * 2)
})

test('a stopped group is reported, and may be created only if this process cannot have had data', async () => {
  const { a, b, c } = createCluster()
  await c.shared.start()
  for (const each of [a, b]) await each.start('room')
  await a.node('room').propose(COMMAND)
  await pass(2_500)
  expect(c.stopped.length).toBeLessThanOrEqual(4)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'a', mayCreate: true })

  await (await c.start('room')).read()
  await c.stop('room')
  await pass(1_500)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'a', mayCreate: false })
  await a.stop('room')
  await pass(3_000)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'b', mayCreate: false })
})

test.each(['group', 'process'])(
  "followers elect a leader at once if the leader's %s stops",
  async (what) => {
    const { a, b, startGroup } = createCluster()
    await startGroup('room')
    await pass(200)
    expect(a.node('room').status().role).toBe('leader')
    await (what === 'group' ? a.stop('room') : a.close())
    await pass(200)
    expect(b.node('room').status().role).toBe('leader')
  },
)

test('a node without groups receives no command or snapshot, and causes a warning', async () => {
  const { network, a, c } = createCluster()
  const plain = await startNode({
    id: 'b',
    storage: memoryDisk().open(),
    transport: network.transport('b'),
    stateMachine: counter(),
    contacts: [{ id: 'a', address: 'a' }],
    environment: virtualTime(),
  })
  onTestFinished(() => plain.close())
  for (const each of [a, c]) await each.start('room')
  await a.node('room').propose(COMMAND)
  const meta = await a.node('room').snapshot()
  const other = a.shared.group('other')
  await other.start({ onMessage() {}, async onSnapshot() {}, onUnreachable() {} })
  other.setPeers([{ id: 'b', address: 'b' }])
  const offer = { type: 'install-snapshot', from: 'a', to: 'b', term: 9, meta } as const
  const sending = other.sendSnapshot(offer, () => expect.unreachable(), new AbortController())
  await expect(sending).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  await pass(1_000)
  expect(plain.status()).toMatchObject({ term: 0, lastIndex: 0, leader: null })
  expect(a.warnings).toEqual([expect.stringContaining('runs a node without groups')])
})

test('flooding and failing groups cause no failure or election in another group', async () => {
  const { a, b, events, startGroup } = createCluster(
    { maxInflightBytes: 200_000, maxQueuedBytes: 3 << 20 },
    throttle,
  )
  const floods = ['flood 1', 'flood 2', 'flood 3', 'flood 4']
  for (const group of ['quiet', 'poisoned', ...floods])
    await startGroup(group, () => ({ snapshotBytes: 1 << 30 }))
  await pass(500)
  events.length = 0
  const flooding = floods.flatMap((group) =>
    Array.from({ length: 60 }, () =>
      a
        .node(group)
        .propose(new Uint8Array(50_000))
        .catch(() => {}),
    ),
  )
  await expect(a.node('poisoned').propose(new Uint8Array())).rejects.toMatchObject({
    code: 'STOPPED',
  })
  for (let count = 1; count <= 5; count++) {
    const startMs = virtualTime().now()
    expect((await b.node('quiet').propose(COMMAND)).result).toBe(count)
    // A queue that is first in, first out would hold 8 s of the floods' data.
    expect(virtualTime().now() - startMs).toBeLessThan(1_000)
  }
  await Promise.all(flooding)
  expect(events.filter(({ group }) => group === 'quiet')).toEqual([])
})

test('large snapshot transfers take turns with small ones, and resume', async () => {
  const { a, c, events, startGroup } = createCluster({}, throttle)
  const sizes = { 'large 1': 150, 'large 2': 150, small: 1 }
  const options = (chunks: number) => ({ stateMachine: counter(chunks), keepEntries: 0 })
  for (const [group, chunks] of Object.entries(sizes)) {
    await startGroup(group, () => options(chunks))
    await c.stop(group)
    await a.node(group).propose(COMMAND)
    await a.node(group).snapshot()
  }
  const startMs = virtualTime().now()
  for (const [group, chunks] of Object.entries(sizes))
    await c.start(group, options(chunks)).then(() => pass(500))
  const installed = () =>
    events.flatMap(({ type, group }) => (type === 'snapshot-installed' ? group : []))
  await pass(12_000)
  expect(installed()).toEqual(['small'])
  await until(() => installed().length === 3)
  // Each large transfer takes 15 s, so neither has started again from the beginning.
  expect(virtualTime().now() - startMs).toBeLessThan(34_000)
})

test("one group's outdated address does not disconnect the others", async () => {
  const announced: string[] = []
  const { a, b, startGroup } = createCluster({}, (inner) =>
    wrapTransport(inner, {
      setPeers(peers) {
        announced.push(...peers.map(({ address }) => address))
        inner.setPeers(peers)
      },
    }),
  )
  await startGroup('current')
  const membership = bootstrapMembership(['a', 'b'].map((id) => ({ id, address: `old ${id}` })))
  for (const each of [a, b]) await each.start('outdated', { membership })
  await a.node('outdated').propose(COMMAND)
  expect(announced.filter((address) => address.startsWith('old'))).toEqual([])
  await b.close()
  await until(() => announced.includes('old b'))
})

test('leader priorities spread the leaders again after a restart', async () => {
  const { a, b, c, startProcess, startGroup } = createCluster()
  const groups = ['a', 'b', 'c'].flatMap((home) => [`${home}1`, `${home}2`])
  const priority = (group: string, id: string) => ({ leaderPriority: group.startsWith(id) ? 2 : 1 })
  for (const group of groups) await startGroup(group, (id) => priority(group, id))
  const leaders = () => groups.map((group) => a.node(group).status().leader).join('')
  await until(() => leaders() === 'aabbcc')
  await c.close()
  await until(() => /^aabb[ab]{2}$/.test(leaders()))
  const restarted = startProcess('c')
  for (const group of groups) await restarted.start(group, priority(group, 'c'))
  await until(() => leaders() === 'aabbcc')
  expect(b.warnings).toEqual([])
})

test('invalid arguments are rejected', async () => {
  const { network, a } = createCluster()
  expect(() => sharedTransport(network.transport('x'))).toThrow('pass the id option')
  expect(() => a.shared.group('x'.repeat(256))).toThrow('1 to 255 bytes')
  await a.start('room')
  const handlers = { onMessage() {}, async onSnapshot() {}, onUnreachable() {} }
  await expect(a.shared.group('room').start(handlers)).rejects.toThrow('already running')
})
