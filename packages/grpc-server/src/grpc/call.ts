/** The interface between the server and method handlers. */
import type { OutgoingMessage } from './outgoing-message.ts'
import type { Status } from './status.ts'

/** A call, as passed to its handler. */
export interface Call {
  /** The full method name: `/package.Service/Method`. */
  readonly path: string
  /** `address:port` of the client. */
  readonly peer: string
  /**
   * The common name (CN) of the verified client certificate, if any. If the certificate has
   * multiple CNs, the last is used.
   */
  readonly commonName: string | undefined
  /** The deadline as a `performance.now()` timestamp, or null if the client set none. */
  readonly deadline: number | null
  /**
   * True if the client reset the call, the deadline expired or the connection closed. Further
   * responses are dropped.
   */
  readonly cancelled: boolean
  /** The size of the request message after decompression. 0 for a bidirectional stream. */
  readonly requestBytes?: number
  /** The first value of a metadata field; `name` is in lower case. */
  metadata(name: string): string | undefined
  /** The decoded value of a binary field, whose name ends in `-bin`. */
  binaryMetadata(name: string): Uint8Array | undefined
  /** All metadata fields in the order received. */
  allMetadata(): readonly (readonly [name: string, value: string])[]
  /**
   * Registers a one-time cancellation listener. If the call is already cancelled, the listener runs
   * in a microtask.
   */
  onCancelled(listener: () => void): void
  /**
   * Registers a one-time listener for when the call ends for any reason. If the call has already
   * ended, the listener runs in a microtask.
   */
  onceOver(listener: () => void): void
}

/** Receives client messages on a bidirectional stream. Its methods must not throw. */
export interface Receiver {
  /**
   * Called for each message. The bytes are a view into the receive buffer, so copy them for
   * long-term use.
   */
  message(message: Uint8Array): void
  /** Called when the client half-closes the stream. Responses can still be sent. */
  end(): void
}

/** A server-streaming call. */
export interface ServerStreamCall extends Call {
  /** Bytes waiting in the send queue for flow control, including message prefixes. */
  readonly queuedBytes: number
  /**
   * Sends a message, which must not be modified afterwards. Returns false to signal backpressure:
   * the message is still queued, but the caller should wait for `onRoom`. `onSent` is called once
   * the message is passed to the socket, possibly before `write` returns. Messages written after
   * the call ends are dropped.
   */
  write(message: OutgoingMessage, onSent?: () => void): boolean
  /** Calls `listener` whenever the send queue has drained after `write` returned false. */
  onRoom(listener: () => void): void
  /** Ends the call with `status` (default OK) after all queued messages are sent. Idempotent. */
  end(status?: Status): void
}

/** A bidirectional stream. */
export interface DuplexCall extends ServerStreamCall {
  /** Sets the receiver for client messages. Call it once, before the handler returns. */
  receive(receiver: Receiver): void
  /** Pauses message delivery until `resume`. Flow control applies backpressure to the client. */
  pause(): void
  resume(): void
}

/** A method handler. If it throws or rejects, the error is converted to the call's status. */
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
