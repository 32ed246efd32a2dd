/** Low-level access to any RPC using protobuf messages. */
import type { Init, RequestOf } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type { Attempts, OpenStream } from './attempts.ts'
import type { Caller } from './caller.ts'
import { checkMessage } from './check-message.ts'
import { type Method, methodOf, type Path } from './methods.ts'
import type { CallOptions } from './options.ts'

/**
 * Low-level RPC API with the usual failover, authentication and retries. Field names follow etcd's
 * .proto files, and omitted fields default to zero. Use `@coracle/etcd-protocol` to convert 64-bit
 * integers.
 */
export interface RawCalls {
  /** Calls a unary method, such as `etcdserverpb.Maintenance/HashKV`. */
  call<P extends keyof Methods>(
    path: P,
    request?: Init<RequestOf<P>>,
    options?: CallOptions,
  ): Promise<Methods[P]['response']>
  /**
   * Calls a server-streaming method. Retries and the timeout apply only until the first response.
   */
  stream<P extends keyof Methods>(
    path: P,
    request?: Init<RequestOf<P>>,
    options?: CallOptions,
  ): AsyncIterable<Methods[P]['response']>
  /**
   * Opens a bidirectional stream. The timeout applies only to opening, and the stream does not
   * reconnect.
   */
  open<P extends keyof Methods>(path: P, options?: CallOptions): Promise<DuplexStream<P>>
}

export interface DuplexStream<P extends keyof Methods> extends Disposable {
  /** Sends a request. The stream fails if more than 16 MiB of requests are buffered. */
  send(request: Init<RequestOf<P>>): void
  /** Returns the next response, or null at end of stream. Do not call concurrently. */
  next(): Promise<Methods[P]['response'] | null>
  close(): void
}

export function rawCalls(caller: Caller): RawCalls {
  return {
    async call(path, request = {}, options) {
      checkRequest('unary', path, request)
      return await caller.call(path, request, options)
    },
    stream(path, request = {}, options) {
      checkRequest('server-stream', path, request)
      return caller.stream(path, request, options)
    },
    async open(path, options) {
      checkRequest('duplex', path, {})
      const attempts = caller.begin(options)
      try {
        for (;;) {
          const stream = await attempts
            .open(path)
            .catch((error: unknown) => attempts.recover(error))
          if (stream) return duplexStream(path, stream, attempts)
        }
      } catch (error) {
        attempts[Symbol.dispose]()
        throw error
      }
    },
  }
}

function duplexStream<P extends Path>(
  path: P,
  stream: OpenStream<P>,
  attempts: Attempts,
): DuplexStream<P> {
  const closed = new AbortController()
  const close = (): void => closed.abort()
  attempts.established()
  attempts.endWith(closed.signal)
  return {
    send(request) {
      checkRequest('duplex', path, request)
      stream.send(request)
    },
    next: () =>
      stream.next().catch((error: unknown) => {
        if (closed.signal.aborted) return null
        throw attempts.fail(error)
      }),
    close,
    [Symbol.dispose]: close,
  }
}

function checkRequest(kind: Method['kind'], path: Path, request: object): void {
  const method = methodOf(path)
  if (method.kind !== kind) throw new TypeError(`${path} is a ${method.kind} method, not ${kind}`)
  checkMessage('request', request, method.requestType)
}
