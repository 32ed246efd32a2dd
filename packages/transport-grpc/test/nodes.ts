/** Test helpers: nodes that record their messages and events, and raw gRPC clients. */
import { type StartNode, startTestNode, type TestNode } from '@coracle/test-transport'
import {
  Client,
  type ClientWritableStream,
  credentials,
  type Metadata,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type StatusObject,
} from '@grpc/grpc-js'
import { onTestFinished } from 'vitest'
import { FRAME_HEADER_BYTES, encodeFrame } from '../src/frame.ts'
import { type Hello, helloMetadata } from '../src/handshake.ts'
import { grpcTransport, type GrpcTransportOptions } from '../src/index.ts'
import { type Bytes, MESSAGES, SERVICE, SNAPSHOT } from '../src/service.ts'

export const startNode: StartNode<GrpcTransportOptions> = (id, options) =>
  startTestNode(grpcTransport, id, options)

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

/** Starts a mock gRPC server, and returns its address. */
export async function serve(
  take: (call: ServerDuplexStream<Bytes, Bytes>) => void,
): Promise<string> {
  const server = new Server()
  server.addService(SERVICE, { Messages: take, Snapshot: take })
  onTestFinished(() => server.forceShutdown())
  const port = await new Promise<number>((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) =>
      resolve(bound),
    ),
  )
  return `127.0.0.1:${port}`
}
