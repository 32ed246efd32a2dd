/**
 * Tests for transports that send log entries and proposals (bulk messages) on a separate
 * connection.
 */
import type { Propose } from '../messages.ts'
import { check, checkEqual } from './check.ts'
import type {
  NetworkTest,
  NetworkNode,
  NetworkTransportConformance,
  ProxiedConnection,
  SuiteOptions,
} from './network-nodes.ts'
import { SAMPLE_TERM, sampleMessages } from './samples.ts'
import { eventually, rejection, settled } from './transport-cluster.ts'
import { fitCommand } from './transport-messages.ts'
import {
  collect,
  each,
  neverAborted,
  NOTHING,
  snapshotMessage,
  fromStart,
} from './transport-streams.ts'

interface Pair {
  readonly a: NetworkNode
  readonly b: NetworkNode
  /** Returns the most recently opened connection from node a to node b. */
  readonly newest: () => ProxiedConnection
  readonly connections: readonly ProxiedConnection[]
}

type PairTest = (
  name: string,
  options: Partial<SuiteOptions>,
  body: (pair: Pair) => Promise<void>,
) => void

const NO_KEEPALIVE = { keepaliveMs: 600_000 }

export function bulkTests(
  promise: NetworkTest,
  startProxy: NonNullable<NetworkTransportConformance['startProxy']>,
): void {
  const test: PairTest = (name, options, body) =>
    promise(name, async (nodes) => {
      const a = await nodes.start('a', options, { acceptsReordering: true })
      const b = await nodes.start('b', options, { acceptsReordering: true })
      using proxy = await startProxy(b.address)
      const { address, connections } = proxy
      b.setPeers(a)
      a.setPeers({ id: 'b', address })
      await a.reaches(b)
      await body({ a, b, connections, newest: () => connections.at(-1) as ProxiedConnection })
    })
  deliveryTests(test)
  failureTests(test)
  loadedFailureTests(test)
}

function deliveryTests(test: PairTest): void {
  test(
    'control messages are delivered while the log replication connection is blocked',
    NO_KEEPALIVE,
    async ({ a, b, newest }) => {
      // A transport may send an urgent proposal on either connection.
      const messages = sampleMessages().filter(
        (message) => message.type !== 'install-snapshot' && !('urgent' in message),
      )
      const bulk = messages.filter(({ type }) => type === 'append-entries' || type === 'propose')
      const control = messages.filter((message) => !bulk.includes(message))
      newest().toServer.bytesPerMs = 0
      for (const message of messages) a.transport.send(message)
      await a.reaches(b)
      checkEqual(b.received.splice(0), control, 'the control messages')
      newest().toServer.bytesPerMs = Infinity
      await eventually('the bulk messages have arrived', () => b.received.length >= bulk.length)
      checkEqual(b.received, bulk, 'the bulk messages')
    },
  )

  test(
    'heartbeats are not dropped when proposals fill the send queue',
    { maxQueuedBytes: 65_536 },
    async (pair) => {
      const { a, b } = pair
      // Drain the send queue first. The next message exceeds the queue limit, and would be dropped
      // if the queue were not empty.
      await deliver(pair, 1)
      a.transport.send(proposal(a, 1 << 20))
      a.count('b', 1, 1)
      await a.reaches(b)
      checkEqual(b.rounds('a'), [1], 'the heartbeats')
    },
  )

  test(
    'a 2 MiB message is delivered without waiting for a response from the receiver',
    NO_KEEPALIVE,
    async (pair) => {
      await deliver(pair, 1)
      pair.newest().toClient.bytesPerMs = 0
      await deliver(pair, 2 << 20)
    },
  )

  test(
    'the keepalive timeout does not close a connection that is transferring data slowly',
    {},
    async (pair) => {
      const { a, b, newest, connections } = pair
      const [bytes, bytesPerMs] = [550_000, 100]
      newest().toServer.bytesPerMs = bytesPerMs
      collect(b)
      const open = fromStart(each([new Uint8Array(bytes)]))
      const openSlowly: typeof open = (held) => {
        newest().toServer.bytesPerMs = bytesPerMs
        return open(held)
      }
      const sending = a.transport.sendSnapshot(snapshotMessage(), openSlowly, neverAborted())
      await Promise.all([deliver(pair, bytes), settled('the snapshot', sending)])
      checkEqual(connections.length, 3, 'the number of connections')
    },
  )

  test(
    'uses a single connection for all messages when maxConnections is low',
    { maxConnections: 2 },
    async (pair) => {
      await deliver(pair, 1)
      checkEqual(pair.connections.length, 1, 'the number of connections')
    },
  )
}

function failureTests(test: PairTest): void {
  for (const direction of ['toServer', 'toClient'] as const)
    test(
      `reconnects if the log replication connection stalls (direction: ${direction})`,
      { keepaliveMs: 200 },
      async ({ a, b, newest, connections }) => {
        newest()[direction].bytesPerMs = 0
        await eventually('a has reconnected', () => connections.length >= 4)
        await a.reaches(b)
        check(a.has('peer-unreachable'), 'the failure was not traced')
      },
    )

  test(
    'a snapshot transfer fails if its connection stops delivering data',
    { keepaliveMs: 200 },
    async ({ a, b, newest }) => {
      b.onSnapshot = async (_message, open) => {
        stall(newest())
        await open(NOTHING)
      }
      await rejection(
        'sending',
        a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), neverAborted()),
      )
    },
  )

  test("calls onDown after all of a peer's connections have closed", {}, async ({ a, b }) => {
    await a.transport[Symbol.asyncDispose]()
    await eventually('b reports a as down', () => b.down.includes('a'))
  })
}

function loadedFailureTests(test: PairTest): void {
  test(
    'reconnects if the log replication connection stalls with its send queue at the limit',
    { keepaliveMs: 200, maxQueuedBytes: 4 << 20 },
    async (pair) => {
      const { a, b, newest } = pair
      await deliver(pair, 1)
      stall(newest())
      const large = proposal(a, 4 << 20)
      // Keep sending, because the first messages only fill the kernel's buffers.
      await eventually('a has traced the failure', () => {
        a.transport.send(large)
        return a.has('peer-unreachable')
      })
      await eventually('proposals arrive again', () => {
        a.transport.send(proposal(a, 1))
        return b.received.length > 1
      })
    },
  )

  test(
    'a snapshot transfer fails if its connection stalls under backpressure',
    { keepaliveMs: 200 },
    async ({ a, b, newest }) => {
      collect(b)
      const chunk = new Uint8Array(1 << 20)
      async function* endless(): AsyncGenerator<Uint8Array> {
        stall(newest())
        for (;;) yield chunk
      }
      await rejection(
        'sending',
        a.transport.sendSnapshot(snapshotMessage(), fromStart(endless()), neverAborted()),
      )
    },
  )
}

/** Blocks both directions, so that neither node learns that the other has closed the connection. */
function stall({ toServer, toClient }: ProxiedConnection): void {
  toServer.bytesPerMs = 0
  toClient.bytesPerMs = 0
}

async function deliver({ a, b }: Pair, bytes: number): Promise<void> {
  const before = b.received.length
  a.transport.send(proposal(a, bytes))
  await eventually(`${bytes} bytes have arrived`, () => b.received.length > before)
}

function proposal({ transport }: NetworkNode, bytes: number): Propose {
  const commands = [new Uint8Array(fitCommand(transport, bytes))]
  return { type: 'propose', from: 'a', to: 'b', term: SAMPLE_TERM, id: 1, commands }
}
