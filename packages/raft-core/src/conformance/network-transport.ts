/**
 * Conformance tests for network transports, covering the transport contract and network features
 * such as TLS.
 */
import { checkOptionNames } from '../arguments/checks.ts'
import type { Transport } from '../contracts/transport.ts'
import { parseAddress } from '../transport/address.ts'
import type { NetworkTransport } from '../transport/network-transport.ts'
import type { Listening } from '../transport/places.ts'
import { check, checkEqual } from './check.ts'
import { bulkTests } from './network-bulk.ts'
import {
  ANY_PORT,
  type NetworkTest,
  networked,
  type NetworkTransportConformance,
  type OpenNetworkTransport,
  type SuiteOptions,
  type SuiteTls,
} from './network-nodes.ts'
import { tlsTests } from './network-tls.ts'
import { eventually, heartbeat, rejection, type TransportNetwork } from './transport-cluster.ts'
import { transportConformance } from './transport.ts'

export type { NetworkTransportConformance } from './network-nodes.ts'

/**
 * Registers the transport contract tests, plus tests for options, addresses, endpoints and TLS.
 *
 * @example
 * networkTransportConformance({
 *   test,
 *   open: (options) => tcpTransport(options),
 *   vacantAddress, // finds a loopback address on which nothing listens
 *   vacantPath: async () => join(tmpdir(), `${randomUUID()}.sock`),
 *   isThere: existsSync,
 *   certify, // issues a test certificate for a name and an IP address
 * })
 */
export function networkTransportConformance(conformance: NetworkTransportConformance): void {
  checkOptionNames('networkTransportConformance', conformance, [
    'test',
    'open',
    'certify',
    'isThere',
    'reportsDown',
    'startProxy',
    'unixSocketTest',
    'vacantAddress',
    'vacantPath',
    'verifiesCallers',
  ])
  const { test, open, vacantAddress } = conformance
  transportConformance({
    test,
    open: async () => networkOf(open),
    vacantAddress,
    floodMessages: FLOOD_MESSAGES,
    reportsDown: conformance.reportsDown ?? false,
  })
  const promise = networked(test, open)
  optionTests(promise)
  messageTests(promise)
  traceTests(promise, vacantAddress)
  endpointTests(promise)
  const unixSocketTest = networked(conformance.unixSocketTest ?? test, open)
  unixSocketTests(unixSocketTest, conformance)
  tlsTests(promise, { ...conformance, unixSocketTest })
  if (conformance.startProxy !== undefined) bulkTests(promise, conformance.startProxy)
}

const MOST_QUEUED_BYTES = 32 << 20
/** 600 messages of 64 KiB total 37.5 MiB, which overflows the send queue and kernel buffers. */
const FLOOD_MESSAGES = 600

function networkOf(open: OpenNetworkTransport): TransportNetwork {
  const transports = new Map<Transport, NetworkTransport<SuiteTls>>()
  return {
    transport(id, address) {
      const listen = address?.split(',').map(parseEndpoint) ?? ANY_PORT
      const transport = open({ id, cluster: 'test', listen, maxQueuedBytes: MOST_QUEUED_BYTES })
      transports.set(transport, transport)
      return transport
    },
    address: (transport) => transports.get(transport)?.address() ?? '',
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

function parseEndpoint(address: string): Listening {
  const place = parseAddress(address)
  if (place === null) throw new TypeError(`${address} is not a valid listen address`)
  const { secure: _, ...rest } = place
  return rest
}

function optionTests(promise: NetworkTest): void {
  promise('reports the maxMessageBytes option, so that the node can respect it', async (nodes) => {
    const { transport } = await nodes.start('a', { maxMessageBytes: 100_000 })
    const { maxMessageBytes = Infinity } = transport
    check(maxMessageBytes <= 100_000, `maxMessageBytes is ${transport.maxMessageBytes}`)
  })

  const outOfRange: readonly Partial<SuiteOptions>[] = [
    { id: '' },
    { cluster: 'x'.repeat(256) },
    { maxQueuedBytes: 0 },
    { keepaliveMs: NaN },
    { minReconnectMs: 100, maxReconnectMs: 99 },
    { listen: [] },
    { listen: { ...ANY_PORT, secure: true } },
  ]
  for (const options of outOfRange)
    promise(`rejects out-of-range options: ${JSON.stringify(options)}`, async (nodes) => {
      const reason = await rejection('starting it', nodes.start('a', options))
      check(reason instanceof RangeError, `${String(reason)} is not a RangeError`)
    })
}

function messageTests(promise: NetworkTest): void {
  promise('drops oversized messages and emits a single trace event', async (nodes) => {
    const a = await nodes.start('a', { maxMessageBytes: 1_000 })
    const b = await nodes.start('b')
    a.setPeers(b)
    await a.reaches(b)
    const commands = [new Uint8Array(990)]
    for (let id = 0; id < 3; id++)
      a.transport.send({ type: 'propose', from: 'a', to: 'b', term: 1, id, commands })
    a.count('b', 1, 1)
    await eventually('the next message arrives', () => b.received.length > 0)
    checkEqual(b.received, [heartbeat('a', 'b', 1)], 'the messages received by b')
    const refused = a.events.filter(({ type }) => type === 'message-refused')
    checkEqual(refused.length, 1, 'the number of message-refused events')
  })

  promise('an invalid message is dropped', async (nodes) => {
    const a = await nodes.start('a')
    const b = await nodes.start('b')
    a.setPeers(b)
    await a.reaches(b)
    a.count('b', -1, -1)
    a.count('b', 2, 2)
    await eventually('the next message arrives', () => b.received.length > 0)
    checkEqual(b.received, [heartbeat('a', 'b', 2)], 'the messages received by b')
    check(a.has('message-refused'), 'no message-refused event')
  })
}

function traceTests(promise: NetworkTest, vacantAddress: () => Promise<string>): void {
  promise('does not report a peer as unreachable if its second address works', async (nodes) => {
    const a = await nodes.start('a')
    const b = await nodes.start('b')
    const address = `http://${b.address}`
    a.setPeers({ id: 'b', address: `${await vacantAddress()},${address}` })
    await a.reaches(b)
    checkEqual(a.events, [{ type: 'peer-connected', peer: 'b', address }], 'the trace events')
  })

  promise('reports an unreachable peer once, with the error for each address', async (nodes) => {
    const vacant = await vacantAddress()
    const nowhere = { id: 'b', address: `${vacant},nonsense` }
    const a = await nodes.start('a', { minReconnectMs: 1, maxReconnectMs: 1 })
    const why = await a.connectionError(nowhere)
    const [there = '', ...elsewhere] = why.split('; ')
    check(there.startsWith(`${vacant}: `), `the error does not mention ${vacant}: ${why}`)
    check(there.includes('ECONNREFUSED'), `the error lacks the reason: ${why}`)
    check(
      elsewhere.join('; ').startsWith('nonsense: invalid address nonsense'),
      `the error does not mention the invalid address: ${why}`,
    )
    const c = await nodes.start('c')
    a.setPeers(nowhere, c)
    // Give node a time to retry the unreachable peer, by waiting until it connects to node c.
    await a.reaches(c)
    const reported = a.events.filter(({ type }) => type === 'peer-unreachable')
    checkEqual(
      reported,
      [{ type: 'peer-unreachable', peer: 'b', address: nowhere.address, why }],
      'it',
    )
  })
}

function endpointTests(promise: NetworkTest): void {
  promise('the error for a port that is already in use includes the address', async (nodes) => {
    const { address } = await nodes.start('a')
    const second = nodes.start('b', { listen: parseEndpoint(address) })
    checkErrorMessage(await rejection('starting there', second), `cannot listen on ${address}`)
  })
}

function unixSocketTests(
  promise: NetworkTest,
  { vacantPath, isThere }: Pick<NetworkTransportConformance, 'vacantPath' | 'isThere'>,
): void {
  promise('listens on a Unix socket and removes the socket file on shutdown', async (nodes) => {
    const path = await vacantPath()
    const a = await nodes.start('a')
    const b = await nodes.start('b', { listen: [ANY_PORT, { path }] })
    const [, address = ''] = b.address.split(',')
    checkEqual(address, `unix://${path}`, 'its second address')
    a.setPeers({ id: 'b', address })
    await a.reaches(b)
    await b.transport[Symbol.asyncDispose]()
    check(!isThere(path), 'the socket file was not removed')
  })

  promise('closes all listeners if one of them fails to start', async (nodes) => {
    const path = await vacantPath()
    const { address } = await nodes.start('a')
    const second = nodes.start('b', { listen: [{ path }, parseEndpoint(address)] })
    checkErrorMessage(await rejection('starting there', second), `cannot listen on ${address}: `)
    check(!isThere(path), 'the socket file was not removed')
  })
}

function checkErrorMessage(reason: unknown, words: string): void {
  check(
    reason instanceof Error && reason.message.includes(words),
    `unexpected error: ${String(reason)}`,
  )
}
