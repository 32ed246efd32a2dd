import type { NodeId, Transport } from '@coracle/raft-core'

/**
 * The network that connects members. It provides the Raft transport, which identifies peers by ID.
 * It also sends requests by address, because a new member does not have its peers' IDs yet.
 */
export interface Network {
  attach(endpoint: Endpoint): Port
  /**
   * Looks up the host of an address, so that the lookup does not use up a later request's timeout.
   * Rejects if it is unknown whether the host exists.
   *
   * @internal
   */
  lookUp?(address: string): Promise<void>
}

/** The identity and request handler that a member registers with a network. */
export interface Endpoint {
  readonly id: NodeId
  readonly address: string
  /** Timeout for this member's requests, in milliseconds. */
  readonly timeoutMs: number
  /** Handles a peer request. Rejects if the request is invalid. */
  readonly reply: (request: string) => Promise<string>
}

/**
 * A member's connection to a network. Disposing it closes the transport and aborts all requests.
 */
export interface Port extends AsyncDisposable {
  /** The Raft transport, not yet started. */
  readonly transport: Transport
  /** Sends a request without retrying and resolves with the reply. Rejects if no reply arrives. */
  request(address: string, request: string): Promise<string>
  /**
   * Resolves a DNS name to all of its addresses. If this method is not implemented, the name itself
   * is used as the address.
   */
  resolve?(name: string): Promise<readonly string[]>
}
