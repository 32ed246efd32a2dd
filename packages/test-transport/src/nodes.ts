/** Nodes that record their messages and events. */
import { mkdtemp, rm } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import type { PeerCertificate, SecureContextOptions, TLSSocket } from 'node:tls'
import type { Message, Transport } from '@coracle/raft-core'
import type {
  NetworkTransport,
  NetworkTransportOptions,
  TransportEvent,
} from '@coracle/raft-core/transport'
import { freeAddresses, until } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'

interface TestTls extends SecureContextOptions {
  readonly requestCert?: boolean
  readonly rejectUnauthorized?: boolean
  readonly checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined
  readonly checkCaller?: (socket: TLSSocket) => boolean | Promise<boolean>
  readonly explain?: (error: Error, caller: TLSSocket) => string
  readonly whenCalling?: SecureContextOptions
}

/** The options that the shared tests use. */
export interface TestOptions extends NetworkTransportOptions<TestTls> {
  readonly onHttp?: (socket: Socket) => void
}

export type StartNode<Options = TestOptions> = (
  id: string,
  options?: Partial<Options>,
) => Promise<TestNode>

export interface TestNode {
  readonly transport: NetworkTransport<TestTls>
  readonly address: string
  readonly port: number
  readonly events: TransportEvent[]
  readonly received: Message[]
  readonly unreachable: string[]
  readonly down: string[]
}

/** Starts a node that is disposed when the test finishes. */
export async function startTestNode(
  createTransport: (options: TestOptions) => NetworkTransport<TestTls>,
  id: string,
  options: Partial<TestOptions> = {},
): Promise<TestNode> {
  const events: TransportEvent[] = []
  const received: Message[] = []
  const unreachable: string[] = []
  const down: string[] = []
  const transport = createTransport({
    id,
    cluster: 'test',
    listen: { host: '127.0.0.1', port: 0 },
    trace: (event) => events.push(event),
    ...options,
  })
  onTestFinished(() => transport[Symbol.asyncDispose]())
  await transport.start({
    onMessage: (message) => received.push(message),
    onSnapshot: async (_message, open) => {
      const { chunks } = await open({ bytes: 0, checksum: 0 })
      const reader = chunks[Symbol.asyncIterator]()
      for (let next = await reader.next(); next.done !== true;) next = await reader.next()
    },
    onUnreachable: (peer) => unreachable.push(peer),
    onDown: (peer) => down.push(peer),
  })
  const address = transport.address()
  const port = Number(address.split(':').at(-1))
  return { transport, address, port, events, received, unreachable, down }
}

/** Returns an address with an unused port. */
export async function vacantAddress(): Promise<string> {
  return (await freeAddresses(1))[0]!
}

/** Returns a Unix socket path in a temporary directory that is deleted after the test. */
export async function vacantPath(): Promise<string> {
  // TMPDIR may be too long for a socket path, or contain a space, which an address cannot.
  const directory = await mkdtemp('/tmp/coracle-test-')
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  return join(directory, 'peer.sock')
}

/** Returns the reasons for the node's rejected connections. */
export function refusals(node: TestNode): string[] {
  return node.events.flatMap((event) => (event.type === 'connection-refused' ? [event.why] : []))
}

/** Asserts that a peer can still reach the node. */
export async function expectReachable(node: TestNode, startNode: StartNode): Promise<void> {
  const peer = await startNode('a')
  peer.transport.setPeers([{ id: 'b', address: node.address }])
  const before = node.received.length
  await until(() => {
    beat(peer.transport)
    return node.received.length > before
  })
}

export function beat(transport: Transport, round = 1): void {
  transport.send({
    type: 'heartbeat',
    from: 'a',
    to: 'b',
    term: 1,
    commitIndex: 0,
    round,
    address: '',
  })
}
