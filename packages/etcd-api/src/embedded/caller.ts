/** Calls methods by name with protobuf messages, without gRPC. */
import {
  codecsOf,
  complete,
  type Init,
  type RequestOf,
  type ResponseOf,
} from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type { TaskScheduler } from '@coracle/kv-state-machine'
import type { Rpc } from '../call/method.ts'
import { isEncoded, joined } from '../protocol/encoded.ts'
import { unexpected } from '../protocol/errors.ts'
import { LongResponse } from '../protocol/long-response.ts'
import { InProcessCall, type InProcessOptions, InProcessStream } from './in-process-call.ts'

export interface Caller {
  /**
   * Calls a unary method (`etcdserverpb.Maintenance/Status`). The request has the schema's field
   * names; missing fields are zero. Rejects with an EtcdError, or with the signal's reason.
   */
  call<Path extends keyof Methods>(
    method: Path,
    request?: Init<RequestOf<Path>>,
    options?: InProcessOptions,
  ): Promise<ResponseOf<Path>>
  /** Opens a duplex stream. */
  open<Path extends keyof Methods>(method: Path, options?: InProcessOptions): ClientStream<Path>
}

export interface ClientStream<Path extends keyof Methods> extends Disposable {
  send(request: Init<RequestOf<Path>>): void
  /** The next message, or null at the end of the stream. Rejects if the stream failed. */
  next(): Promise<ResponseOf<Path> | null>
}

export function inProcessCaller(rpcs: ReadonlyMap<string, Rpc>, scheduler: TaskScheduler): Caller {
  const find = <Kind extends Rpc['kind']>(
    kind: Kind,
    method: string,
  ): Extract<Rpc, { kind: Kind }> => {
    const rpc = rpcs.get(`/${method}`)
    if (rpc?.kind !== kind) throw new TypeError(`unknown ${kind} method ${method}`)
    return rpc as Extract<Rpc, { kind: Kind }>
  }
  return {
    async call<Path extends keyof Methods>(
      method: Path,
      request: Init<RequestOf<Path>> = {},
      options: InProcessOptions = {},
    ) {
      options.signal?.throwIfAborted()
      const rpc = find('unary', method)
      const call = new InProcessCall(options)
      try {
        const result = rpc.call(complete(codecsOf(method).requests, request), call)
        const response = await Promise.race([result, whenCanceled(call)])
        if (response instanceof LongResponse) await scheduler.run(response.materialize())
        return response
      } catch (error) {
        options.signal?.throwIfAborted()
        throw unexpected(error)
      } finally {
        call.finish()
      }
    },
    open<Path extends keyof Methods>(
      method: Path,
      options: InProcessOptions = {},
    ): ClientStream<Path> {
      options.signal?.throwIfAborted()
      const rpc = find('duplex', method)
      const stream = new InProcessStream(options)
      const { requests, responses } = codecsOf(method)
      rpc.call(stream)
      return {
        send: (request) => stream.send(complete(requests, request)),
        async next() {
          const message = await stream.next()
          if (message === null) return null
          return isEncoded(message) ? responses.decode(joined(message)) : message
        },
        [Symbol.dispose]: () => stream.finish(),
      }
    },
  }
}

function whenCanceled(call: InProcessCall): Promise<never> {
  return new Promise((_, reject) => call.onceOver(() => reject(new Error('the call was canceled'))))
}
