/** A client transport that calls the services directly. */
import {
  captureContext,
  type Carrier,
  type Connection,
  type LocalMember,
  type Metadata,
  type Method,
  type PendingCall,
  type Stream,
} from '@coracle/etcd-client/internal'
import { complete } from '@coracle/etcd-protocol/internal'
import type { IoScheduler } from '@coracle/kv-state-machine/internal'
import type { Rpc } from '../../services/context/method.ts'
import type { MemberServices } from '../../services/services.ts'
import { isEncoded } from '../../protocol/encoded.ts'
import { canceled, unexpected } from '../../protocol/errors.ts'
import { LongResponse } from '../../protocol/long-response.ts'
import type { InFlightCalls } from './in-flight-calls.ts'
import { InProcessCall, InProcessStream } from './in-process-call.ts'
import { copyOfLong } from './long-copy.ts'

/**
 * Connects an in-process client directly to the services. Responses are copied, so that the client
 * cannot modify the store's buffers.
 */
export class InProcessTransport implements Carrier, Connection {
  readonly endpoint = 'in-process'
  readonly ended: AbortSignal
  readonly #rpcs: ReadonlyMap<string, Rpc>
  readonly #member: LocalMember
  readonly #scheduler: IoScheduler
  readonly #inFlight: InFlightCalls
  /** Isolates the services from the caller's async context. */
  readonly #inServer = captureContext()

  constructor(
    { rpcs, localMember }: Pick<MemberServices, 'rpcs' | 'localMember'>,
    scheduler: IoScheduler,
    inFlight: InFlightCalls,
    ended: AbortSignal,
  ) {
    this.#inFlight = inFlight
    this.#rpcs = rpcs
    this.#member = localMember
    this.#scheduler = scheduler
    this.ended = ended
  }

  ready(): Connection {
    return this
  }

  findLocalMember(): LocalMember | null {
    return this.#inFlight.isOpen ? this.#member : null
  }

  async connect(): Promise<void> {}

  async close(): Promise<void> {}

  abandon(): void {}

  call(method: Method, request: Uint8Array, metadata: Metadata): PendingCall {
    const rpc = this.#findRpc(method)
    if (rpc.kind !== 'unary') return firstResponse(this.open(method, metadata), request)
    this.#inFlight.checkOpen()
    const call = new InProcessCall(metadata)
    call.requestBytes = request.length
    const respond = async (): Promise<object> =>
      this.#copy(method, await rpc.call(method.requests.decode(request), call))
    const cancel = (): void => call.finish()
    const response = this.#inServer(respond).catch(rethrow).finally(cancel)
    // Count the call as in flight until its promise settles, so that shutdown waits for the
    // response to be delivered.
    const release = this.#inFlight.add()
    response.then(release, release)
    return {
      response,
      cancel() {
        cancel()
        release()
      },
    }
  }

  open(method: Method, metadata: Metadata): Stream {
    const rpc = this.#findRpc(method)
    this.#inFlight.checkOpen()
    const stream = new InProcessStream(metadata)
    // Count a server-streaming call as in flight until the client closes it, so that shutdown waits
    // for it. Bidirectional streams such as watches are not counted, because they never finish.
    const release = rpc.kind === 'server-stream' ? this.#inFlight.add() : null
    if (rpc.kind === 'duplex') this.#inServer(() => rpc.call(stream))
    if (rpc.kind === 'server-stream') stream.serve((request) => rpc.call(request, stream))
    const next = (): Promise<object | null> =>
      stream
        .next()
        .then((message) => message && this.#copy(method, message))
        .catch(rethrow)
    return {
      send: (request) => {
        stream.requestBytes = request.length
        this.#inServer(() => stream.send(method.requests.decode(request)))
      },
      next: () => this.#inServer(next),
      cancel: () => {
        this.#inServer(() => stream.finish())
        release?.()
      },
    }
  }

  #findRpc({ route }: Method): Rpc {
    const rpc = this.#rpcs.get(route)
    if (rpc === undefined) throw new TypeError(`unknown method ${route}`)
    return rpc
  }

  #copy({ responses }: Method, response: object): object | Promise<object> {
    if (response instanceof LongResponse) return this.#scheduler.run(copyOfLong(response))
    if (isEncoded(response)) return responses.decode(Buffer.concat([response].flat()))
    return complete(responses, response)
  }
}

function firstResponse(stream: Stream, request: Uint8Array): PendingCall {
  const cancel = (): void => stream.cancel()
  stream.send(request)
  return {
    response: stream
      .next()
      .then((first) => first ?? rethrow(canceled))
      .finally(cancel),
    cancel,
  }
}

function rethrow(error: unknown): never {
  throw unexpected(error)
}
