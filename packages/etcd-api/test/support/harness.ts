/**
 * Runs a real server on a free port, backed by a fake Raft node, and connects a raw gRPC client.
 */
import { type Codec, codecNamed, METHODS } from '@coracle/etcd-protocol'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { bootstrapMembership } from '@coracle/raft-core'
import {
  type CallOptions,
  Client,
  type ClientDuplexStream,
  type ClientUnaryCall,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js'
import { type EtcdServer, type EtcdServerOptions, etcdServer } from '../../src/index.ts'
import { type FakeNode, fakeNode } from './fake-node.ts'
import { handshakeRelay } from './handshake-relay.ts'
import { isIdleLeader } from '../../src/services/call/leadership.ts'

export const CLUSTER_ID = 0xcdf8_1819_4e3a_8c32n
export const MEMBER_ID = 0x8e9e_05c5_2164_694dn
const NODE_ID = '8e9e05c52164694d'

export interface Harness extends AsyncDisposable {
  readonly node: FakeNode
  readonly stateMachine: ReturnType<typeof kvStateMachine>
  readonly server: EtcdServer
  readonly address: string
  readonly client: RawClient
  /** The encoded messages of a server stream. */
  rpcs(method: string): Promise<Uint8Array[]>
}

/** Converts an id to the wire format. */
export function wireId(id: bigint): { low: number; high: number } {
  return { low: Number(BigInt.asIntN(32, id)), high: Number(BigInt.asIntN(32, id >> 32n)) }
}

/** `prepare` is called with the node before the server starts. */
export async function startHarness(
  options: Partial<EtcdServerOptions> = {},
  prepare: (node: FakeNode) => void = () => {},
): Promise<Harness> {
  const { stateMachine = kvStateMachine() } = options
  const membership = bootstrapMembership([{ id: NODE_ID, address: 'localhost:2380' }])
  const node = fakeNode(stateMachine, NODE_ID, membership)
  prepare(node)
  const isStarting = !isIdleLeader(node.status())
  const server = await etcdServer({
    node,
    stateMachine,
    cluster: { id: CLUSTER_ID },
    member: { id: MEMBER_ID },
    listen: ['127.0.0.1:0'],
    shutdownTimeoutMs: 100,
    ...options,
  })
  const address = server.addresses[0] ?? ''
  const relay = isStarting ? await handshakeRelay(address) : null
  const client = rawClient(relay?.address ?? address)
  return {
    node,
    stateMachine,
    server,
    address,
    client,
    rpcs: (method) => client.rawStream(method),
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]()
      relay?.[Symbol.dispose]()
      await server[Symbol.asyncDispose]()
    },
  }
}

/**
 * A low-level gRPC client. Requests use the protobuf field names. Responses contain only the fields
 * that were present on the wire.
 */
export interface RawClient extends Disposable {
  /** Rejects with grpc-js's ServiceError. */
  call(method: string, request?: object, options?: RawOptions): Promise<Record<string, unknown>>
  /** Sends raw bytes and returns the raw response. */
  bytes(path: string, request: Uint8Array, options?: RawOptions): Promise<Uint8Array>
  /** All messages of a server stream, still encoded. */
  rawStream(method: string): Promise<Uint8Array[]>
  /** Calls `onMessage` for each message of a server stream, until the stream is cancelled. */
  follow(
    method: string,
    request: object,
    onMessage: (message: Record<string, unknown>) => void,
  ): { cancel(): void }
  /** Iterates over the messages of a server stream. */
  each(
    method: string,
    request?: object,
    metadata?: Record<string, string>,
  ): AsyncIterable<Record<string, unknown>>
  /** All messages of a server stream. */
  stream(method: string, request?: object): Promise<Record<string, unknown>[]>
  /** Opens a duplex stream. */
  duplex(method: string, metadata?: Record<string, string>): RawDuplex
  /** Returns the first message of a server stream, and cancels the stream. */
  firstOf(
    method: string,
    request?: object,
    metadata?: Record<string, string>,
  ): Promise<Record<string, unknown>>
}

export interface RawDuplex extends Disposable {
  send(request: object): void
  /** Sends raw bytes. */
  sendBytes(bytes: Uint8Array): void
  /** The next message. Rejects with the status if the stream has ended. */
  next(): Promise<Record<string, unknown>>
  /** The number of received messages that have not been read yet. */
  readonly arrived: number
  /** Half-closes the stream. */
  halfClose(): void
  /** Stops reading from the connection until {@link resume}. */
  pause(): void
  resume(): void
}

export interface RawOptions extends CallOptions {
  readonly metadata?: Record<string, string>
  /** Called with the call object, so that the test can cancel it. */
  readonly onCall?: (call: ClientUnaryCall) => void
}

/** Converts 64-bit values to numbers, to compare decoded messages as plain objects. */
export function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain)
  if (value instanceof Uint8Array) return new TextDecoder().decode(value)
  if (value === null || typeof value !== 'object') return value
  if ('low' in value && 'high' in value) {
    const { low, high, unsigned } = value as { low: number; high: number; unsigned: boolean }
    const bits = (BigInt(high) << 32n) | BigInt(low >>> 0)
    const exact = unsigned ? BigInt.asUintN(64, bits) : BigInt.asIntN(64, bits)
    return BigInt(Number(exact)) === exact && Number.isSafeInteger(Number(exact))
      ? Number(exact)
      : exact
  }
  // The codec creates empty lists for absent repeated fields.
  const present = Object.entries(value).filter(([, field]) => !isEmptyList(field))
  return Object.fromEntries(present.map(([name, field]) => [name, plain(field)]))
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0
}

export function rawClient(address: string): RawClient {
  const client = new Client(address, credentials.createInsecure(), {
    // Use a dedicated connection. A shared one might still be in reconnect backoff because an
    // earlier test server used the same port.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.max_send_message_length': -1,
    'grpc.max_receive_message_length': -1,
  })
  const identity = (bytes: Uint8Array): Buffer => Buffer.from(bytes)
  const bytes: RawClient['bytes'] = (path, request, options = {}) =>
    new Promise((resolve, reject) => {
      const { metadata, onCall, ...callOptions } = options
      const done = (error: ServiceError | null, response?: Uint8Array): void =>
        error === null ? resolve(response ?? new Uint8Array(0)) : reject(error)
      const call = client.makeUnaryRequest(
        path,
        identity,
        identity,
        request,
        metadataOf(metadata),
        callOptions,
        done,
      )
      onCall?.(call)
    })
  const schemaOf = (name: string) => {
    const schema = METHODS.find((each) => `${each.service}/${each.method}`.endsWith(name))
    if (schema === undefined) throw new Error(`no method ${name}`)
    return schema
  }
  async function* messagesOf(
    name: string,
    request: object = {},
    metadata: Record<string, string> = {},
  ): AsyncGenerator<Record<string, unknown>> {
    const { service, method, requestType, responseType } = schemaOf(name)
    const encoded = codecNamed(requestType).encode(request)
    const path = `/${service}/${method}`
    const sent = metadataOf(metadata)
    const call = client.makeServerStreamRequest(path, identity, identity, encoded, sent)
    try {
      for await (const message of call)
        yield plain(codecNamed(responseType).decode(message)) as Record<string, unknown>
    } finally {
      call.cancel()
    }
  }
  return {
    bytes,
    async call(name, request = {}, options = {}) {
      const { service, method, requestType, responseType } = schemaOf(name)
      const encoded = codecNamed(requestType).encode(request)
      const answer = await bytes(`/${service}/${method}`, encoded, options)
      return plain(codecNamed(responseType).decode(answer)) as Record<string, unknown>
    },
    async rawStream(name) {
      const { service, method } = schemaOf(name)
      const path = `/${service}/${method}`
      const call = client.makeServerStreamRequest(
        path,
        identity,
        (bytes) => bytes,
        new Uint8Array(0),
      )
      const messages: Uint8Array[] = []
      for await (const message of call) messages.push(message as Uint8Array)
      return messages
    },
    follow(name, request, onMessage) {
      const { service, method, requestType, responseType } = schemaOf(name)
      const encoded = codecNamed(requestType).encode(request)
      const path = `/${service}/${method}`
      const call = client.makeServerStreamRequest(path, identity, identity, encoded)
      call.on('data', (bytes: Uint8Array) =>
        onMessage(plain(codecNamed(responseType).decode(bytes)) as Record<string, unknown>),
      )
      call.on('error', () => {})
      return call
    },
    each: messagesOf,
    async stream(name, request) {
      const messages: Record<string, unknown>[] = []
      for await (const message of messagesOf(name, request)) messages.push(message)
      return messages
    },
    async firstOf(name, request, metadata) {
      for await (const message of messagesOf(name, request, metadata)) return message
      throw new Error('the stream was empty')
    },
    duplex(name, metadata) {
      const { service, method, requestType, responseType } = schemaOf(name)
      const path = `/${service}/${method}`
      const call = client.makeBidiStreamRequest(path, identity, identity, metadataOf(metadata))
      const codec = codecNamed(responseType)
      return rawDuplex(call, codecNamed(requestType), (bytes) => plain(codec.decode(bytes)))
    },
    [Symbol.dispose]: () => client.close(),
  }
}

function rawDuplex(
  call: ClientDuplexStream<Uint8Array, Uint8Array>,
  requests: Codec<object>,
  decode: (bytes: Uint8Array) => unknown,
): RawDuplex {
  const arrived: Record<string, unknown>[] = []
  let ended: Error | null = null
  let wake = (): void => {}
  call.on('data', (bytes: Uint8Array) => {
    arrived.push(decode(bytes) as Record<string, unknown>)
    wake()
  })
  call.on('error', (error) => {
    ended = error
    wake()
  })
  return {
    send: (request) => void call.write(requests.encode(request)),
    sendBytes: (bytes) => void call.write(bytes),
    async next() {
      while (arrived.length === 0) {
        if (ended !== null) throw ended
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      return arrived.shift()!
    },
    get arrived() {
      return arrived.length
    },
    halfClose: () => void call.end(),
    pause: () => void call.pause(),
    resume: () => void call.resume(),
    [Symbol.dispose]: () => call.cancel(),
  }
}

function metadataOf(entries: Record<string, string> = {}): Metadata {
  const metadata = new Metadata()
  for (const [name, value] of Object.entries(entries)) metadata.set(name, value)
  return metadata
}

export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value)
}
