/** Tests for the transport contract. */
import { checkOptionNames } from '../arguments/checks.ts'
import type { Message } from '../messages.ts'
import { check, checkEqual, type TestFunction } from './check.ts'
import { checkReplication, REPLICATION_TEST } from './replication.ts'
import { sampleMessages } from './samples.ts'
import { addressTests } from './transport-addresses.ts'
import {
  eventually,
  heartbeat,
  openCluster,
  rejection,
  settled,
  type Cluster,
  type ClusterTest,
  type TransportNetwork,
} from './transport-cluster.ts'
import { loadTests } from './transport-load.ts'
import { appendEntries, fitCommand, isAscending } from './transport-messages.ts'
import { snapshotTests } from './transport-snapshots.ts'

export type { TransportNetwork } from './transport-cluster.ts'

/** Options for {@link transportConformance}. The optional functions enable additional tests. */
export interface TransportConformance {
  /** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
  readonly test: TestFunction
  readonly open: () => Promise<TransportNetwork>
  /**
   * The number of messages needed to overflow one peer's send queue. Each has 64 KiB, or nearly
   * `maxMessageBytes` if that is less.
   */
  readonly floodMessages: number
  /**
   * Returns an unused address. This option enables the tests for peers with several comma-separated
   * addresses.
   */
  readonly vacantAddress?: () => Promise<string>
  /** Whether the transport supports `onDown`. Default false. */
  readonly reportsDown?: boolean
}

/**
 * Registers the tests of the transport contract.
 *
 * @example
 * transportConformance({
 *   test,
 *   floodMessages: 2_000,
 *   open: async () => ({
 *     transport: (id, address) => myTransport({ id, address }),
 *     address: (transport) => addressOf(transport),
 *     async [Symbol.asyncDispose]() {},
 *   }),
 * })
 */
export function transportConformance(conformance: TransportConformance): void {
  checkOptionNames('transportConformance', conformance, [
    'test',
    'open',
    'floodMessages',
    'reportsDown',
    'vacantAddress',
  ])
  const test: ClusterTest = (name, body) =>
    conformance.test(name, async () => {
      const cluster = await openCluster(conformance.open)
      try {
        await body(cluster)
      } finally {
        await cluster[Symbol.asyncDispose]()
      }
    })
  startTests(test)
  deliveryTests(test)
  lossTests(test, conformance.floodMessages)
  peerTests(test)
  loadTests(test, conformance)
  optionalMemberTests(test)
  snapshotTests(test)
  if (conformance.reportsDown === true) downTests(test)
  if (conformance.vacantAddress !== undefined) addressTests(test, conformance.vacantAddress)
  test(REPLICATION_TEST, async (network) => {
    await network.drain()
    await checkReplication({ network })
  })
}

function startTests(test: ClusterTest): void {
  test('start resolves when peers can reach this node', async (cluster) => {
    const late = await cluster.start('d')
    cluster.a.transport.setPeers(cluster.peers())
    await cluster.reached('a', 'd')
    check(late.lastProbes.has('a'), 'd received no messages')
  })

  test('start rejects if the address is in use', async (cluster) => {
    const second = cluster.network.transport('a', cluster.address('a'))
    try {
      const starting = second.start(NOOP_HANDLERS)
      const [{ status }] = await settled('starting', Promise.allSettled([starting]))
      if (status === 'fulfilled') cluster.checkAddress(second, cluster.address('a'))
      const reason = await rejection('listening twice on one address', starting)
      check(reason instanceof Error, 'the reason is not an Error')
    } finally {
      // A transport that is left listening would keep the test process alive.
      await second[Symbol.asyncDispose]()
    }
    await cluster.reached('b', 'a')
  })

  test('start() rejects if it is called twice', async (cluster) => {
    await rejection('a second start', cluster.a.transport.start(NOOP_HANDLERS))
    await cluster.reached('b', 'a')
  })

  test('send never throws, even before start or after disposal', async (cluster) => {
    const early = cluster.network.transport('d')
    early.send(heartbeat('d', 'a', 1))
    early.setPeers(cluster.peers())
    early.send(heartbeat('d', 'a', 2))
    await early[Symbol.asyncDispose]()
    early.send(heartbeat('d', 'a', 3))
    early.setPeers(cluster.peers())
    await cluster.reached('b', 'a')
    check(cluster.a.rounds('d').length === 0, 'a transport that never ran sent something')
  })

  test('disposal is idempotent, even before start', async (cluster) => {
    await cluster.a.transport[Symbol.asyncDispose]()
    await cluster.a.transport[Symbol.asyncDispose]()
    const early = cluster.network.transport('d')
    await early[Symbol.asyncDispose]()
    await early[Symbol.asyncDispose]()
    await rejection('start after disposal', early.start(NOOP_HANDLERS))
  })
}

/** Sends a message from a to b, and checks that exactly this message arrives. */
async function checkDelivery({ a, b }: Cluster, message: Message): Promise<void> {
  const expected = structuredClone(message)
  a.transport.send(message)
  // Send a second message and wait for it. Messages arrive in order, so the first message cannot
  // still be in flight afterwards.
  await a.reaches(b)
  checkEqual(b.received.splice(0), [expected], `the list of received ${expected.type} messages`)
  checkEqual(message, expected, `the ${expected.type} message after send`)
}

function deliveryTests(test: ClusterTest): void {
  test('every type of message arrives unchanged', async (cluster) => {
    for (const message of sampleMessages())
      if (message.type !== 'install-snapshot') await checkDelivery(cluster, message)
  })

  test('large batches arrive intact and in order', async (cluster) => {
    for (const sizes of [[2 << 20], Array.from({ length: 10_000 }, () => 3)]) {
      const message = appendEntries(cluster.a.transport, sizes)
      const commands = message.entries.map(({ data }) => data)
      await checkDelivery(cluster, message)
      await checkDelivery(cluster, {
        type: 'propose',
        from: 'a',
        to: 'b',
        term: 7,
        id: 1,
        commands,
      })
    }
  })

  test('messages from the same sender arrive in order', async ({ a, b, c }) => {
    for (let first = 1; first <= 10_000; first += 500) {
      a.count('b', first, first + 499)
      c.count('b', first, first + 499)
      await eventually('b receives messages from both peers', () =>
        [a, c].every(({ id }) => (b.rounds(id).at(-1) ?? 0) === first + 499),
      )
    }
    for (const from of [a, c]) {
      const rounds = b.rounds(from.id)
      check(isAscending(rounds), `messages from ${from.id} were reordered or duplicated`)
    }
  })

  test('a message is delivered only to its receiver', async ({ a, b, c }) => {
    a.count('b', 1, 100)
    a.count('c', 101, 200)
    await eventually('both heard', () => b.rounds('a').length * c.rounds('a').length === 10_000)
    check(Math.max(...b.rounds('a')) === 100, 'b received a message addressed to c')
    check(Math.min(...c.rounds('a')) === 101, 'c received a message addressed to b')
  })

  test('a large message arrives intact', async ({ a, b }) => {
    const message = appendEntries(a.transport, [8 << 20])
    a.transport.send(message)
    await eventually('the message has arrived', () => b.received.length === 1)
    checkEqual(b.received[0], message, 'the message')
  })

  test('later messages do not overwrite the data of delivered entries', async ({ a, b }) => {
    const sizes = [0, 1, 17, 256, 4_095, 70_000, 3]
    const messages = Array.from({ length: 60 }, (_, at) =>
      appendEntries(a.transport, sizes, at * 8 + 1),
    )
    for (const message of messages) {
      const before = b.received.length
      a.transport.send(message)
      await eventually('the next one arrived', () => b.received.length > before)
    }
    checkEqual(b.received, messages, 'the previously delivered data')
  })
}

function lossTests(test: ClusterTest, floodMessages: number): void {
  test('a message to an unknown peer is dropped', async (cluster) => {
    cluster.a.count('nobody', 1, 1_000)
    cluster.a.count('a', 1, 10)
    await cluster.reached('a', 'b')
    check(cluster.a.received.length === 0, 'a message to an unknown peer was delivered')
  })

  test('messages are dropped when the send queue is full', async (cluster) => {
    const { a, b } = cluster
    const template = appendEntries(a.transport, [64 << 10])
    for (let round = 1; round <= floodMessages; round++) a.transport.send({ ...template, round })
    await cluster.reached('a', 'b')
    const rounds = b.received.map((message) =>
      message.type === 'append-entries' ? message.round : 0,
    )
    check(rounds.length > 0, 'everything was dropped')
    check(rounds.length < floodMessages, `all ${floodMessages} messages were queued`)
    check(isAscending(rounds), 'the remaining messages arrived out of order')
    checkEqual(b.received[0], { ...template, round: rounds[0] }, 'the first delivered message')
    checkEqual(a.down, [], 'the peers that were reported as down')
  })

  test('a full queue for one peer does not block others', async (cluster) => {
    const { a, c } = cluster
    const template = appendEntries(a.transport, [64 << 10])
    for (let round = 1; round <= floodMessages; round++) a.transport.send(template)
    a.count('c', 1, 10)
    await eventually('c receives all messages', () => c.rounds('a').length === 10)
  })

  test('nothing is delivered after disposal', async (cluster) => {
    const { a, b } = cluster
    a.count('b', 1, 1_000)
    await b.transport[Symbol.asyncDispose]()
    const before = b.received.length
    for (let beat = 0; beat < 20; beat++) {
      a.count('b', 1, 100)
      await cluster.reached('a', 'c')
    }
    check(b.received.length === before, 'a disposed transport delivered')
  })

  test('onUnreachable reports lost messages', async (cluster) => {
    const { a, b } = cluster
    await b.transport[Symbol.asyncDispose]()
    await eventually('a reports b as unreachable', () => {
      a.count('b', 1, 1)
      return a.unreachable.includes('b')
    })
    check(!a.unreachable.includes('c'), 'a healthy peer was reported as unreachable')
  })

  test('onUnreachable is never called from within send', async (cluster) => {
    const { a, b } = cluster
    await b.transport[Symbol.asyncDispose]()
    await eventually('a reports b as unreachable', () => {
      const before = a.unreachable.length
      a.count('b', 1, 10)
      check(a.unreachable.length === before, 'send called onUnreachable synchronously')
      return before > 0
    })
  })
}

function downTests(test: ClusterTest): void {
  test('onDown reports a stopped peer even on an idle connection', async (cluster) => {
    const { a, b, c } = cluster
    await b.transport[Symbol.asyncDispose]()
    await eventually('both peers report b as down', () => a.down.length > 0 && c.down.length > 0)
    checkEqual([...new Set([...a.down, ...c.down])], ['b'], 'the peers that were reported as down')
  })

  test('onDown does not report a peer whose messages still arrive', async (cluster) => {
    const { a, b } = cluster
    const vacated = await cluster.start('d')
    await vacated.transport[Symbol.asyncDispose]()
    a.transport.setPeers([{ id: 'b', address: cluster.address('d') }])
    for (let round = 0; round < 10; round++) await b.reaches(a)
    checkEqual(a.down, [], 'the peers that were reported as down')
  })
}

function peerTests(test: ClusterTest): void {
  test('reconnects to a peer after the peer restarts', async (cluster) => {
    const address = cluster.address('b')
    await cluster.b.transport[Symbol.asyncDispose]()
    cluster.a.count('b', 1, 100)
    await cluster.start('b', address)
    cluster.b.transport.setPeers(cluster.peers())
    await cluster.reached('a', 'b')
    await cluster.reached('b', 'a')
  })

  test('setPeers changes the address of a peer', async (cluster) => {
    await cluster.b.transport[Symbol.asyncDispose]()
    await cluster.start('b')
    cluster.updatePeers()
    await cluster.reached('a', 'b')
    await cluster.reached('b', 'a')
    await cluster.reached('a', 'c')
  })

  test('a peer removed by setPeers receives no more messages', async (cluster) => {
    const { a, b, c } = cluster
    a.transport.setPeers(cluster.peers().filter(({ id }) => id !== 'b'))
    a.count('b', 1, 100)
    a.count('c', 1, 100)
    await eventually('c heard', () => c.rounds('a').length === 100)
    await cluster.reached('c', 'b')
    check(b.rounds('a').length === 0, 'b still received messages from a')
    cluster.updatePeers()
    await cluster.reached('a', 'b')
  })

  test('no messages are lost when setPeers is called with an unchanged list', async (cluster) => {
    const { a, b } = cluster
    for (let round = 1; round <= 200; round++) {
      a.count('b', round, round)
      cluster.updatePeers()
    }
    await eventually('b receives all messages', () => b.rounds('a').length === 200)
    check(isAscending(b.rounds('a')), 'messages were reordered')
  })
}

/** Tests the optional members and arguments. A transport that omits them passes. */
function optionalMemberTests(test: ClusterTest): void {
  test('nodeId is the id that the transport was created for', async ({ a, b }) => {
    for (const { id, transport } of [a, b]) checkEqual(transport.nodeId ?? id, id, 'nodeId')
  })

  test('the largest command that maxMessageBytes allows is delivered', async ({ a, b }) => {
    const limit = a.transport.maxMessageBytes
    if (limit === undefined) return
    check(typeof limit === 'number' && limit > 0, `maxMessageBytes is ${limit}`)
    const data = new Uint8Array(fitCommand(a.transport, MAX_TESTED_BYTES))
    const entries = [{ index: 1, term: 7, type: 'command', data }] as const
    a.transport.send({ ...appendEntries(a.transport, []), entries })
    await a.reaches(b)
    checkEqual(b.received.length, 1, 'the number of delivered messages')
  })

  test('reportsPeerStatus is true only if onUp and onDown are called', async (cluster) => {
    await cluster.c.transport[Symbol.asyncDispose]()
    const up: string[] = []
    const d = await cluster.start('d', undefined, { onUp: (peer) => up.push(peer) })
    const { reportsPeerStatus = false } = d.transport
    checkEqual(typeof reportsPeerStatus, 'boolean', 'the type of reportsPeerStatus')
    cluster.updatePeers()
    await d.reaches(cluster.b)
    check(!up.includes('c'), 'onUp reported a stopped peer')
    if (!reportsPeerStatus) return
    await eventually('onUp reports b', () => up.includes('b'))
    await cluster.b.transport[Symbol.asyncDispose]()
    await eventually('onDown reports b', () => d.down.includes('b'))
  })

  test('isRunningAt finds another transport with the same id, and does not disturb it', async (cluster) => {
    const { a, b } = cluster
    await using copy = cluster.network.transport('a')
    // A group only forwards the call to its shared transport, which may lack the method.
    if (copy.isRunningAt === undefined || copy.raftGroup !== undefined) return
    const result = await settled('isRunningAt', copy.isRunningAt(cluster.address('a')))
    checkEqual(result, true, 'the result for the original')
    await a.reaches(b)
    await b.reaches(a)
    checkEqual([...a.down, ...b.down], [], 'the list of peers that were reported as down')
  })

  test('isRunningAt is false for another node, a stopped node and the transport itself', async (cluster) => {
    await cluster.c.transport[Symbol.asyncDispose]()
    await using restarted = cluster.network.transport('c')
    const cases = [
      ['another node', restarted, 'b'],
      ['a stopped node', restarted, 'c'],
      ['the transport itself', cluster.a.transport, 'a'],
    ] as const
    for (const [name, transport, id] of cases) {
      if (transport.isRunningAt === undefined) return
      const result = await settled('isRunningAt', transport.isRunningAt(cluster.address(id)))
      checkEqual(result, false, `the result for ${name}`)
    }
  })

  test('messages are sent to an untrusted peer', async (cluster) => {
    await cluster.start('d')
    cluster.a.transport.setPeers(cluster.peers(), ['d'])
    await cluster.reached('a', 'd')
  })

  test('with acceptsReordering, messages stay in order within each channel', async (cluster) => {
    const { a } = cluster
    const d = await cluster.start('d', undefined, { acceptsReordering: true })
    cluster.updatePeers()
    await a.reaches(d)
    const rounds = (type: string): number[] =>
      d.received.flatMap((each) => (each.type === type && 'round' in each ? each.round : []))
    let round = 0
    // The second channel may connect later than the first, and lose messages until then.
    await eventually('d receives log entries', () => {
      for (const size of [70_000, 1, 4_000]) {
        a.transport.send({ ...appendEntries(a.transport, [size]), to: 'd', round: ++round })
        a.count('d', round, round)
      }
      return rounds('append-entries').length >= 30
    })
    for (const type of ['append-entries', 'heartbeat'])
      check(isAscending(rounds(type)), `${type} messages were reordered or duplicated`)
  })
}

const MAX_TESTED_BYTES = 64 << 20

const NOOP_HANDLERS = {
  onMessage: (): void => {},
  onSnapshot: (): Promise<void> => Promise.resolve(),
  onUnreachable: (): void => {},
}
