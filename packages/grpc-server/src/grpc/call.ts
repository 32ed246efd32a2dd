/** The interface between the server and the handlers of methods. */
import type { OutgoingMessage } from './outgoing-message.ts'
import type { Status } from './status.ts'

/** A call, as passed to its handler. */
export interface Call {
  /** `/package.Service/Method`. */
  readonly path: string
  /** `address:port` of the client. */
  readonly peer: string
  /** The common name (CN) of the client certificate, if one was presented and verified. Of several, the last. */
  readonly commonName: string | undefined
  /** Deadline on the clock of `performance.now()`; null if the client sent none. */
  readonly deadline: number | null
  /**
   * The call was cancelled: the client reset it, its deadline passed, or the connection closed.
   * Responses written from now on are dropped.
   */
  readonly cancelled: boolean
  /** The first value of a metadata field; `name` is in lower case. */
  metadata(name: string): string | undefined
  /** The decoded value of a binary field, whose name ends in `-bin`. */
  binaryMetadata(name: string): Uint8Array | undefined
  /** All metadata fields in the order received. */
  allMetadata(): readonly (readonly [name: string, value: string])[]
  /** Calls `listener` once when the call is cancelled; in a microtask if it already is. */
  onCancelled(listener: () => void): void
  /**
   * Calls `listener` once when the call has ended for any reason; in a microtask if it already has.
   */
  onceOver(listener: () => void): void
}

/** Receives the client's messages of a bidirectional stream. Its methods must not throw. */
export interface Receiver {
  /** A message: a view of the receive buffer, so copy what is kept for long. */
  message(message: Uint8Array): void
  /** The client has half-closed the stream: it sends no more, but still receives. */
  end(): void
}

/** A call with a stream of responses. */
export interface ServerStreamCall extends Call {
  /** Bytes in the send queue, message prefixes included: they wait for flow control. */
  readonly queuedBytes: number
  /**
   * Sends a message, whose bytes must not change afterwards. Returns false as a signal of
   * backpressure: wait for `onRoom`; the message is queued all the same. `onSent` is called when
   * the message has been passed to the socket, possibly before `write` returns. Messages for an
   * ended call are dropped.
   */
  write(message: OutgoingMessage, onSent?: () => void): boolean
  /** Calls `listener` whenever the send queue has drained after `write` returned false. */
  onRoom(listener: () => void): void
  /**
   * Ends the call after all queued messages: with OK, or with `status`. Later calls have no effect.
   */
  end(status?: Status): void
}

/** A bidirectional stream. */
export interface DuplexCall extends ServerStreamCall {
  /** Sets the receiver of the client's messages. Called once, before the handler returns. */
  receive(receiver: Receiver): void
  /** Delivers no messages until `resume`. Flow control then limits the client to its window. */
  pause(): void
  resume(): void
}

/**
 * The implementation of a method. If it throws or rejects, the call ends with the status of that
 * error.
 */
export type Handler =
  | {
      readonly kind: 'unary'
      handle(request: Uint8Array, call: Call): OutgoingMessage | Promise<OutgoingMessage>
    }
  | {
      readonly kind: 'server-stream'
      handle(request: Uint8Array, call: ServerStreamCall): void | Promise<void>
    }
  | { readonly kind: 'duplex'; handle(call: DuplexCall): void | Promise<void> }
