/**
 * A call as the services see it, independent of the transport: gRPC, the JSON gateway, or a client in
 * the same process.
 */
import type { Encoded } from '../../protocol/encoded.ts'
import type { EtcdError } from '../../protocol/errors.ts'

/** Tells whether the client has canceled the call. */
export interface Cancellable {
  /** The client no longer waits for the response. */
  readonly cancelled: boolean
}

export interface Call extends Cancellable {
  /** The client's `host:port`; undefined for a client in this process. */
  readonly peer?: string | undefined
  /** The common name of the client's verified certificate, if there is one. */
  readonly commonName: string | undefined
  /** The same for a call of the gateway, where it proves no user and is only logged. */
  readonly loggedName?: string | undefined
  /** The first value of a metadata key, which is in lower case. */
  metadata(name: string): string | undefined
  /** Called once when the call has ended on either side; soon, if it already has. */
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
  /** Starts to deliver requests. Called once. */
  receive(receiver: Receiver<Request>): void
  /** Backpressure: stops reading from the client. Requests that it has sent already may still arrive. */
  pause(): void
  resume(): void
  /**
   * Sends a message, or an encoded one, whose bytes must not change any more. Returns whether there
   * is room for more; `taken` is called when this message has been sent. Messages to a call that has
   * ended are discarded.
   */
  write(response: Response | Encoded, taken?: () => void): boolean
  /** Called whenever there is room again after `write` returned false. */
  onRoom(listener: () => void): void
  /** Ends the call, with an error or successfully, after all written messages. Only the first call counts. */
  end(error?: EtcdError): void
}
