/**
 * The transport interface. A transport (`Carrier`) never retries, and reports failures as
 * EtcdErrors.
 */
import { Code } from '@coracle/etcd-protocol'
import { brandClass } from '@coracle/etcd-protocol/internal'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import type { ConnectError } from './client-error.ts'
import type { LocalMember } from './local-member.ts'
import type { Method } from './methods.ts'

export type Metadata = Readonly<Record<string, string>>

export interface Carrier {
  /** The current endpoint. */
  readonly endpoint: string
  /** Returns a connection with spare capacity, or null. */
  ready(): Connection | null
  /** Resolves when the caller should check `ready` again. Rejects with a NotSentError. */
  connect(): Promise<void>
  /** Aborts with an EtcdError when the transport fails permanently, which shuts down the client. */
  readonly ended?: AbortSignal
  /** Returns the connected member if it runs in this process and is accepting requests. */
  findLocalMember?(): LocalMember | null
  close(): Promise<void>
}

/** Accepts encoded requests and returns decoded responses. The caller owns the response buffers. */
export interface Connection {
  readonly endpoint: string
  /** Sends one request and expects one response. Also works for bidirectional streaming methods. */
  call(method: Method, request: Uint8Array, metadata: Metadata): PendingCall
  /**
   * Opens a stream. If `mayFragment` is set, large watch responses may be delivered in fragments.
   */
  open(method: Method, metadata: Metadata, mayFragment?: boolean): Stream
  /** Routes subsequent calls to another endpoint. In-flight calls continue. */
  abandon(): void
}

export interface PendingCall {
  readonly response: Promise<object>
  /** Cancels the call. No-op if it has already completed. */
  cancel(): void
}

export interface Stream {
  /** Sends a request. No-op if the stream is closed. */
  send(request: Uint8Array): void
  /**
   * Returns the next response, or null at end of stream. Unread responses apply backpressure to the
   * server.
   */
  next(): Promise<object | null>
  /** Cancels the stream. No-op if it is already closed. */
  cancel(): void
}

/** The request failed before it reached a member. */
export class NotSentError extends EtcdError {
  static {
    brandClass(this, 'NotSentError')
  }

  /**
   * The error of each address, if no endpoint could be reached.
   *
   * @internal
   */
  readonly connectErrors: readonly ConnectError[] | undefined

  constructor(message: string, connectErrors?: readonly ConnectError[]) {
    super(Code.UNAVAILABLE, message)
    this.connectErrors = connectErrors
  }
}
