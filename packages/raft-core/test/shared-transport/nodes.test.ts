/** Tests `sharedTransport` with real nodes, in virtual time. */
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, onTestFinished, test } from 'vitest'
import {
  bootstrapMembership,
  type OpenSnapshot,
  sharedTransport,
  startNode,
  type TransportHandlers,
  wrapStorage,
  wrapTransport,
} from '../../src/index.ts'
import { Disk } from '../support/disk.ts'
import { TestStorage } from '../support/world.ts'
import { COMMAND, counter, createCluster, IDS, membershipOf, throttle } from './group-cluster.ts'
import { pass, until, virtualTime } from './network.ts'

/** Lets a majority create a group, as under a group host. */
const HOSTED = { foundsWithMajority: true }

test('groups with different members keep their commands apart, and change independently', async () => {
  const { a, b, c, startGroup } = createCluster()
  await startGroup('all')
  const alone = await b.start('alone', { membership: membershipOf(['b']) })
  for (const { node } of [a, b, c]) await node('all').propose(COMMAND)
  await c.start('alone', { contacts: [{ id: 'b', address: 'b' }] })
  await alone.read()
  await alone.addMember({ id: 'c', address: 'c' })
  expect((await c.node('alone').propose(COMMAND)).result).toBe(1)
  await alone.changeMembership([{ type: 'remove', id: 'c' }])
  await c.stop('alone')
  expect((await c.node('all').propose(COMMAND)).result).toBe(4)
  expect(a.stopped).toEqual([])
})

test('the heartbeats of all groups share a message', LONG, async () => {
  const { network, startGroup } = createCluster()
  for (let group = 0; group < 20; group++) await startGroup(`${group}`)
  await pass(1_000)
  network.sent.length = 0
  await pass(1_000)
  // In each of ten ticks, each process sends at most heartbeats and replies to each of two peers.
  expect(network.sent.length).toBeLessThanOrEqual(10 * 3 * 2 * 2)
})

test('a stopped group is reported, and may be created only if this process cannot have had data', async () => {
  const { a, b, c } = createCluster()
  await c.shared.start()
  for (const each of [a, b]) await each.start('room', HOSTED)
  await a.node('room').propose(COMMAND)
  await pass(2_500)
  expect(c.stopped.length).toBeLessThanOrEqual(4)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'a', mayCreate: true })

  await (await c.start('room', HOSTED)).read()
  await c.stop('room')
  await pass(1_500)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'a', mayCreate: false })
  await a.stop('room')
  await pass(3_000)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'b', mayCreate: false })
})

test('a stopped group without a host may not be created once it has formed, even under a new leader', async () => {
  const { a, b, c, startGroup } = createCluster()
  await startGroup('room')
  await c.stop('room')
  await a.node('room').transferLeadership('b')
  await b.node('room').read()
  await pass(2_500)
  expect(c.stopped.at(-1)).toEqual({ name: 'room', from: 'b', mayCreate: false })
})

test.each(['group', 'process'])(
  "followers elect a leader immediately if the leader's %s stops",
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
    storage: new TestStorage(new Disk()),
    transport: network.transport('b'),
    stateMachine: counter(),
    contacts: [{ id: 'a', address: 'a' }],
    environment: virtualTime(),
  })
  onTestFinished(() => plain.close())
  for (const each of [a, c]) await each.start('room', HOSTED)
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

test(
  'flooding and failing groups cause no failure or election in another group',
  LONG,
  async () => {
    const { a, b, events, startGroup } = createCluster(
      { maxInflightBytes: 200_000, maxQueuedBytes: 3 << 20 },
      throttle,
    )
    const floods = ['flood 1', 'flood 2', 'flood 3', 'flood 4']
    for (const group of ['quiet', 'poisoned', ...floods])
      await startGroup(group, () => ({ snapshotBytes: 1 << 30, onWarning() {} }))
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
    const poisoning = expect(a.node('poisoned').propose(new Uint8Array())).rejects.toMatchObject({
      code: 'STOPPED',
    })
    for (let count = 1; count <= 5; count++) {
      const startMs = virtualTime().now()
      expect((await b.node('quiet').propose(COMMAND)).result).toBe(count)
      // A queue that is first in, first out would hold 3 s of the floods' data.
      expect(virtualTime().now() - startMs).toBeLessThan(1_500)
    }
    await Promise.all([poisoning, ...flooding])
    expect(events.filter(({ group }) => group === 'quiet')).toEqual([])
  },
)

test('large snapshot transfers pause for small ones, and resume', LONG, async () => {
  const { a, c, events, startGroup } = createCluster({}, throttle)
  const sizes = { 'large 1': 150, 'large 2': 150, small: 1 }
  const options = (bytes: number) => ({ stateMachine: counter(bytes), keepEntries: 0 })
  for (const [group, bytes] of Object.entries(sizes)) {
    await startGroup(group, () => options(bytes))
    await c.stop(group)
    await a.node(group).propose(COMMAND)
    await a.node(group).snapshot()
  }
  const startMs = virtualTime().now()
  for (const [group, bytes] of Object.entries(sizes))
    await c.start(group, options(bytes)).then(() => pass(500))
  const installed = () =>
    events.flatMap(({ type, group }) => (type === 'snapshot-installed' ? group : []))
  await pass(12_000)
  expect(installed()).toEqual(['small'])
  await until(() => installed().length === 3)
  // Each large transfer takes 15 s, so neither has started again from the beginning.
  expect(virtualTime().now() - startMs).toBeLessThan(36_000)
})

test('a snapshot that cannot be opened does not block other transfers', async () => {
  const { a, c } = createCluster()
  const meta = {
    position: { index: 1, term: 1 },
    membership: membershipOf(IDS),
    membershipIndex: 0,
  }
  const offer = { type: 'install-snapshot', from: 'a', to: 'c', term: 1, meta } as const
  const handlers: TransportHandlers = {
    onMessage() {},
    onUnreachable() {},
    async onSnapshot(_message, open) {
      for await (const chunk of (await open({ bytes: 0, checksum: 0 })).chunks)
        expect(chunk).toHaveLength(1)
    },
  }
  async function send(group: string, open: OpenSnapshot) {
    const sender = a.shared.group(group)
    for (const transport of [sender, c.shared.group(group)]) await transport.start(handlers)
    sender.setPeers([{ id: 'c', address: 'c' }])
    await sender.sendSnapshot(offer, open, new AbortController())
  }
  const hanging = expect(send('hanging', () => new Promise(() => {}))).rejects.toThrow('paused')
  await pass(100)
  const startMs = virtualTime().now()
  await send('small', async () => ({ offset: 0, chunks: counter().snapshot() }))
  expect(virtualTime().now() - startMs).toBeLessThan(6_000)
  await hanging
})

test('pending proposals are limited for the process, but a quiet group still proposes', async () => {
  const { a, startGroup } = createCluster({ maxQueuedBytes: 1_000_000 })
  const floods = Array.from({ length: 10 }, (_, at) => `${at}`)
  for (const group of ['quiet', ...floods]) await startGroup(group)
  async function flood(): Promise<number> {
    const proposals = Array.from({ length: 1_000 }, (_, at) =>
      a.node(`${at % floods.length}`).propose(new Uint8Array(10_000)),
    )
    const quiet = [1, 2, 3].map(() => a.node('quiet').propose(COMMAND))
    const [outcomes] = await Promise.all([Promise.allSettled(proposals), Promise.all(quiet)])
    return outcomes.filter(({ status }) => status === 'fulfilled').length
  }
  const accepted = await flood()
  // Each group can exceed the limit by one command.
  expect(accepted).toBeLessThanOrEqual(110)
  expect(await flood()).toBe(accepted)
})

test('the entries that wait for a slow disk are limited for the process', LONG, async () => {
  const { a, c, startGroup } = createCluster({ maxQueuedBytes: 1_000_000 })
  const groups = Array.from({ length: 10 }, (_, at) => `${at}`)
  let delayMs = 0
  function slowStorage() {
    const inner = new TestStorage(new Disk())
    return wrapStorage(inner, { append: (batch) => pass(delayMs).then(() => inner.append(batch)) })
  }
  for (const group of groups)
    await startGroup(group, (id) => (id === 'c' ? { storage: slowStorage() } : {}))
  await pass(500)
  delayMs = 3_000
  const entries = ({ node }: typeof a) =>
    groups.reduce((sum, group) => sum + node(group).status().lastIndex, 0)
  const before = entries(c)
  for (let round = 0; round < 20; round++)
    for (const group of groups) await a.node(group).propose(new Uint8Array(50_000))
  expect(entries(c) - before).toBeLessThanOrEqual(30)
  delayMs = 0
  await pass(5_000)
  expect(entries(c)).toBe(entries(a))
})

test("one group's outdated address does not disconnect the others", async () => {
  const announced: string[] = []
  const { a, b, c, startGroup } = createCluster({}, (inner) =>
    wrapTransport(inner, {
      setPeers(peers) {
        announced.push(...peers.map(({ address }) => address))
        inner.setPeers(peers)
      },
    }),
  )
  for (const { shared } of [a, b, c]) await shared.start()
  await startGroup('current')
  const membership = bootstrapMembership(['a', 'b'].map((id) => ({ id, address: `old ${id}` })))
  for (const each of [a, b]) await each.start('outdated', { membership })
  await a.node('outdated').propose(COMMAND)
  expect(announced.filter((address) => address.startsWith('old'))).toEqual([])
  await pass(3_000)
  await b.close()
  announced.length = 0
  await pass(1_000)
  expect(announced).not.toContain('old b')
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
  // UTF-8 would encode all lone surrogates as the same name.
  expect(() => a.shared.group('\uD800')).toThrow('lone surrogate')
  await a.start('room')
  const handlers = { onMessage() {}, async onSnapshot() {}, onUnreachable() {} }
  await expect(a.shared.group('room').start(handlers)).rejects.toThrow('already running')
})

test('large commands of many groups stay within twice maxQueuedBytes', async () => {
  const { a } = createCluster({ maxQueuedBytes: 100_000 })
  const nodes = []
  const codes = new Set<unknown>()
  const onWarning = (_: string, code: unknown) => codes.add(code)
  for (let group = 0; group < 20; group++) nodes.push(await a.start(`${group}`, { onWarning }))
  const outcomes = await Promise.all(
    nodes.map((node) => node.propose(new Uint8Array(30_000)).then(() => 'applied', String)),
  )
  expect(outcomes.filter((message) => !message.includes('maxQueuedBytes'))).toHaveLength(4)
  // The other members never start.
  expect([...codes]).toEqual(['BOOTSTRAP_BLOCKED'])
})

test("a node's warnings name its group", async () => {
  const { a } = createCluster()
  const warnings: string[] = []
  await a.start('room', {
    membership: membershipOf(['b']),
    onWarning: (text) => warnings.push(text),
  })
  expect(warnings).toEqual([expect.stringMatching(/^group "room": node a is not in membership/)])
})

test('a new group does not wait for a process that has long been silent', async () => {
  const { a, b, network, startGroup } = createCluster({}, (inner) => ({
    ...inner,
    reportsPeerStatus: true,
  }))
  await startGroup('old')
  network.partition('c')
  await pass(5_000)
  const startMs = virtualTime().now()
  for (const each of [a, b]) await each.start('new', HOSTED)
  await a.node('new').propose(COMMAND)
  expect(virtualTime().now() - startMs).toBeLessThan(1_000)
})

test(
  'a busy group whose snapshot is replaced while it waits sends the latest one',
  LONG,
  async () => {
    const { a, c, events, startGroup } = createCluster({}, throttle)
    const options = (bytes: number) => ({
      stateMachine: counter(bytes),
      keepEntries: 0,
      snapshotEntries: 2,
    })
    const sizes = { large: 200, busy: 1 }
    for (const [group, bytes] of Object.entries(sizes)) {
      await startGroup(group, () => options(bytes))
      await c.stop(group)
      for (let count = 0; count < 3; count++) await a.node(group).propose(COMMAND)
    }
    for (const [group, bytes] of Object.entries(sizes))
      await c.start(group, options(bytes)).then(() => pass(500))
    for (let count = 0; count < 24; count++)
      await a
        .node('busy')
        .propose(COMMAND)
        .then(() => pass(250))
    expect(events.find(({ type }) => type === 'snapshot-installed')?.group).toBe('busy')
  },
)

test(
  'a leader copies a database only when it can send it, and then discards the copy',
  LONG,
  async () => {
    const { a, c, storages, startGroup } = createCluster({}, throttle)
    const groups = ['0', '1', '2', '3', '4', '5']
    const options = () => ({
      stateMachine: { ...counter(20), syncPoint: null, saveSyncPoint() {} },
      keepEntries: 0,
      snapshotEntries: 2,
    })
    for (const group of groups) {
      await startGroup(group, (id) => (id === 'c' ? {} : options()))
      await c.stop(group)
      for (let count = 0; count < 4; count++) await a.node(group).propose(COMMAND)
    }
    for (const group of groups) await c.start(group)
    const copies = () =>
      groups.filter((group) => storages.get(`a ${group}`)!.disk.snapshot?.bytes.length).length
    let most = 0
    await until(() => {
      most = Math.max(most, copies())
      return most > 0 && groups.every((group) => c.node(group).status().isPaused)
    })
    expect([most, copies()]).toEqual([2, 0])
  },
)
