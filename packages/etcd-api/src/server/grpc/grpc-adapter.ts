/** Adapts the services to the gRPC server by encoding and decoding messages. */
import { codecNamed } from '@coracle/etcd-protocol'
import type {
  DuplexCall as GrpcCall,
  Handler,
  LongMessage,
  OutgoingMessage,
  ServerStreamCall,
} from '@coracle/grpc-server'
import type { TaskScheduler } from '@coracle/kv-state-machine/internal'
import type { DuplexCall, Receiver } from '../../services/call/call.ts'
import type { Rpc } from '../../services/context/method.ts'
import type { Traffic } from '../../services/metrics/rpc-metrics.ts'
import { type Encoded, isEncoded, countBytes } from '../../protocol/encoded.ts'
import { EtcdError, malformed, unexpected } from '../../protocol/errors.ts'
import { encodeProtobuf } from '../encoding/long-encoding.ts'
import { LongResponse } from '../../protocol/long-response.ts'

/** A method codec that also records traffic metrics. */
interface MethodCodec {
  /**
   * Decodes a request. If the input is malformed, an EtcdError is returned instead of thrown, so
   * that the failed call still passes through the interceptors.
   */
  decode(bytes: Uint8Array): object
  encode(message: object): Uint8Array
  /** Encodes a large response incrementally while it is being sent. */
  encodeLong(message: LongResponse): Promise<LongMessage>
  /** Accepts a message object or pre-encoded bytes. */
  outgoing(message: object): Encoded
}

function methodCodec({ schema }: Rpc, { traffic, scheduler }: AdapterOptions): MethodCodec {
  const request = codecNamed(schema.requestType)
  const response = codecNamed(schema.responseType)
  const count = <Message extends Encoded>(encoded: Message): Message => {
    traffic.sent += countBytes(encoded)
    return encoded
  }
  return {
    decode(bytes) {
      traffic.received += bytes.length
      try {
        return request.decode(bytes)
      } catch (error) {
        return malformed(error)
      }
    },
    encode: (message) => count(response.encode(message)),
    async encodeLong(message) {
      const encoded = await scheduler.run(encodeProtobuf(message))
      traffic.sent += encoded.byteLength
      return encoded
    },
    outgoing: (message) => count(isEncoded(message) ? message : response.encode(message)),
  }
}

interface AdapterOptions {
  /** Counters for bytes sent and received. */
  readonly traffic: Traffic
  /** Encodes large responses incrementally, so that the event loop is not blocked. */
  readonly scheduler: TaskScheduler
}

/** The gRPC handler of a method. */
export function toGrpcHandler(rpc: Rpc, options: AdapterOptions): Handler {
  const codec = methodCodec(rpc, options)
  switch (rpc.kind) {
    case 'unary':
      return unaryHandler(rpc, codec)
    case 'server-stream':
      return { kind: 'server-stream', handle: (bytes, call) => writeAll(rpc, codec, bytes, call) }
    case 'duplex':
      return { kind: 'duplex', handle: (call) => rpc.call(new GrpcDuplexCall(call, codec)) }
  }
}

function unaryHandler(rpc: Extract<Rpc, { kind: 'unary' }>, codec: MethodCodec): Handler {
  const encode = (answer: object): OutgoingMessage | Promise<OutgoingMessage> =>
    answer instanceof LongResponse ? codec.encodeLong(answer) : codec.encode(answer)
  return {
    kind: 'unary',
    handle(bytes, call) {
      const answer = rpc.call(codec.decode(bytes), call)
      return answer instanceof Promise ? answer.then(encode) : encode(answer)
    },
  }
}

async function writeAll(
  rpc: Extract<Rpc, { kind: 'server-stream' }>,
  codec: MethodCodec,
  request: Uint8Array,
  call: ServerStreamCall,
): Promise<void> {
  let wake = (): void => {}
  call.onRoom(() => wake())
  call.onceOver(() => wake())
  for await (const message of rpc.call(codec.decode(request), call)) {
    if (call.cancelled) return
    if (call.write(codec.encode(message)) || call.cancelled) continue
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
  call.end()
}

/** Wraps a raw gRPC stream with message encoding and decoding. */
class GrpcDuplexCall implements DuplexCall<object, object> {
  requestBytes = 0
  readonly #call: GrpcCall
  readonly #codec: MethodCodec

  constructor(call: GrpcCall, codec: MethodCodec) {
    this.#call = call
    this.#codec = codec
  }

  get cancelled(): boolean {
    return this.#call.cancelled
  }

  get peer(): string | undefined {
    return this.#call.peer
  }

  get commonName(): string | undefined {
    return this.#call.commonName
  }

  metadata(name: string): string | undefined {
    return this.#call.metadata(name)
  }

  onceOver(listener: () => void): void {
    this.#call.onceOver(listener)
  }

  receive(receiver: Receiver<object>): void {
    this.#call.receive({
      message: (bytes) => {
        this.requestBytes = bytes.length
        const request = this.#codec.decode(bytes)
        if (request instanceof EtcdError) this.end(request)
        else receiver.message(request)
      },
      end: () => receiver.end(),
    })
  }

  pause(): void {
    this.#call.pause()
  }

  resume(): void {
    this.#call.resume()
  }

  write(response: object, taken?: () => void): boolean {
    return this.#call.write(this.#codec.outgoing(response), taken)
  }

  onRoom(listener: () => void): void {
    this.#call.onRoom(listener)
  }

  end(error?: EtcdError): void {
    this.#call.end(error === undefined ? undefined : unexpected(error))
  }
}
