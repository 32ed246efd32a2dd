/** What carries requests to a member. A carrier never retries, and fails with EtcdErrors. */
import { Code } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import type { LocalMember } from './local-member.ts'
import type { Method } from './methods.ts'

export type Metadata = Readonly<Record<string, string>>

export interface Carrier {
  /** Where calls go at present. */
  readonly endpoint: string
  /** A connection with room for one more call, or null. */
  ready(): Connection | null
  /** Resolves when `ready` is worth asking again. Rejects with a NotSentError. */
  connect(): Promise<void>
  /** Aborts with an EtcdError when no member will ever answer again. That ends the client. */
  readonly ended?: AbortSignal
  /** The member that calls go to, if it is in this process and takes calls. */
  findLocalMember?(): LocalMember | null
  close(): Promise<void>
}

/** Requests are encoded. Responses are decoded, and their bytes belong to the caller. */
export interface Connection {
  readonly endpoint: string
  /** Sends one request for one response, also to a duplex method. */
  call(method: Method, request: Uint8Array, metadata: Metadata): PendingCall
  /** With `mayFragment`, the carrier may deliver a long watch response as fragments. */
  open(method: Method, metadata: Metadata, mayFragment?: boolean): Stream
  /** Asks the carrier to take later calls elsewhere. Calls in progress go on. */
  abandon(): void
}

export interface PendingCall {
  readonly response: Promise<object>
  /** Has no effect after the end. */
  cancel(): void
}

export interface Stream {
  /** After the end, requests are discarded. */
  send(request: Uint8Array): void
  /** The next response, or null at the end. While nobody asks, the member is held back. */
  next(): Promise<object | null>
  /** Has no effect after the end. */
  cancel(): void
}

/** No member has seen the request. */
export class NotSentError extends EtcdError {
  constructor(message: string) {
    super(Code.UNAVAILABLE, message)
  }
}
