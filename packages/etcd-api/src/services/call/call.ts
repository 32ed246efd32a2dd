/**
 * The transport-independent call interface, shared by gRPC, the JSON gateway and in-process
 * clients.
 */
import type { Encoded } from '../../protocol/encoded.ts'
import type { EtcdError } from '../../protocol/errors.ts'

/** Exposes a call's cancellation state. */
export interface Cancellable {
  /** Whether the client has stopped waiting for the response. */
  readonly cancelled: boolean
  /** Whether to drop a request that is not sent yet. Unlike `cancelled`, it still awaits the result of one that is. */
  readonly isWithdrawn?: boolean
  /**
   * The size of the call's latest request as it was received. It counts towards `maxPendingBytes`
   * while the call waits for other members.
   */
  readonly requestBytes?: number | undefined
}

export interface Call extends Cancellable {
  /** The client's `host:port`; undefined for a client in this process. */
  readonly peer?: string | undefined
  /** The common name of the client's verified certificate, if there is one. */
  readonly commonName: string | undefined
  /**
   * The certificate common name for a gateway call. Used for logging only, not for authentication.
   */
  readonly loggedName?: string | undefined
  /** Returns the first value for a lower-case metadata key. */
  metadata(name: string): string | undefined
  /**
   * Calls `listener` once when either side ends the call, or asynchronously if it has already
   * ended.
   */
  onceOver(listener: () => void): void
}

/** Receives the requests of a duplex stream. */
export interface Receiver<Request> {
  message(request: Request): void
  /** The client has half-closed the stream. It still receives responses. */
  end(): void
}

/** A duplex stream: both sides send messages independently. */
export interface DuplexCall<Request, Response> extends Call {
  /** Starts delivering the client's requests to `receiver`. Call it only once. */
  receive(receiver: Receiver<Request>): void
  /**
   * Stops reading from the client, to apply backpressure. Requests that are already in transit may
   * still be delivered.
   */
  pause(): void
  resume(): void
  /**
   * Sends a message object or pre-encoded bytes, which must not be modified afterwards. Returns
   * false if the write buffer is full. `taken` is called once the message is flushed. No-op if the
   * call has ended.
   */
  write(response: Response | Encoded, taken?: () => void): boolean
  /** Calls `listener` when the write buffer drains after `write` returned false. */
  onRoom(listener: () => void): void
  /** Flushes pending messages and ends the call, optionally with an error. Idempotent. */
  end(error?: EtcdError): void
}
