/** Test helpers: nodes that record their messages and events, and raw gRPC clients. */
import type { Message, Transport } from '@coracle/raft-core'
import { freeAddresses, until } from '@coracle/tooling-test-support'
import {
  Client,
  type ClientWritableStream,
  credentials,
  type Metadata,
  type StatusObject,
} from '@grpc/grpc-js'
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { FRAME_HEADER_BYTES, encodeFrame } from '../src/frame.ts'
import { type Hello, helloMetadata } from '../src/handshake.ts'
import {
  type GrpcEvent,
  type GrpcTransport,
  grpcTransport,
  type GrpcTransportOptions,
} from '../src/index.ts'
import { type Bytes, MESSAGES, SNAPSHOT } from '../src/service.ts'

export interface TestNode {
  readonly transport: GrpcTransport
  readonly address: string
  readonly port: number
  readonly events: GrpcEvent[]
  readonly received: Message[]
  readonly unreachable: string[]
  readonly down: string[]
}

/** Starts a node that is disposed when the test finishes. */
export async function startNode(
  id: string,
  options: Partial<GrpcTransportOptions> = {},
): Promise<TestNode> {
  const events: GrpcEvent[] = []
  const received: Message[] = []
  const unreachable: string[] = []
  const down: string[] = []
  const transport = grpcTransport({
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

export function hello(over: Partial<Hello> = {}): Metadata {
  return helloMetadata({ cluster: 'test', from: 'x', to: 'b', ...over })
}

export function framed(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + payload.length)
  frame.set(payload, FRAME_HEADER_BYTES)
  return encodeFrame(frame)
}

/** Makes a raw gRPC call to a node, and returns the final status. */
export async function call(
  node: TestNode,
  purpose: 'messages' | 'snapshot',
  metadata: Metadata,
  frames: readonly Uint8Array[] = [],
): Promise<StatusObject> {
  const client = new Client(node.address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
  })
  onTestFinished(() => client.close())
  const ended = await new Promise<StatusObject>((resolve) => {
    const stream =
      purpose === 'messages' ? openMessages(client, metadata) : openSnapshot(client, metadata)
    stream.on('error', () => {})
    stream.on('status', resolve)
    for (const frame of frames) stream.write(frame)
    stream.end()
  })
  client.close()
  return ended
}

function openMessages(client: Client, metadata: Metadata): ClientWritableStream<Bytes> {
  const { path, requestSerialize, responseDeserialize } = MESSAGES
  const stream = client.makeBidiStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    metadata,
    {},
  )
  // Drain the stream, or the call would never complete.
  stream.resume()
  return stream
}

function openSnapshot(client: Client, metadata: Metadata): ClientWritableStream<Bytes> {
  const { path, requestSerialize, responseDeserialize } = SNAPSHOT
  return client.makeClientStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    metadata,
    {},
    () => {},
  )
}

/** Asserts that a peer can still reach the node. */
export async function expectReachable(node: TestNode): Promise<void> {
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
