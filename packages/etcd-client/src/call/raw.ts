/** Any method by its path, with the messages of the schema. */
import type { Init, RequestOf } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type { Attempts, OpenStream } from './attempts.ts'
import type { Caller } from './caller.ts'
import { checkMessage } from './check-message.ts'
import { type Method, methodOf, type Path } from './methods.ts'
import type { CallOptions } from './options.ts'

/**
 * Fields have the names of etcd's .proto files, and missing ones are zero. `@coracle/etcd-protocol`
 * converts 64-bit integers. Failover, logins and retries are those of every call.
 */
export interface RawCalls {
  /** Calls a unary method, such as `etcdserverpb.Maintenance/HashKV`. */
  call<P extends keyof Methods>(
    path: P,
    request?: Init<RequestOf<P>>,
    options?: CallOptions,
  ): Promise<Methods[P]['response']>
  /** The responses of a server stream. Retries and the timeout end with the first. */
  stream<P extends keyof Methods>(
    path: P,
    request?: Init<RequestOf<P>>,
    options?: CallOptions,
  ): AsyncIterable<Methods[P]['response']>
  /** Opens a duplex stream within the timeout. If it fails later, it is not opened again. */
  open<P extends keyof Methods>(path: P, options?: CallOptions): Promise<DuplexStream<P>>
}

export interface DuplexStream<P extends keyof Methods> extends Disposable {
  /** If the member leaves 16 MiB of requests unread, the stream fails. */
  send(request: Init<RequestOf<P>>): void
  /** The next response, or null at the end. One call at a time. */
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
