import type { NodeId, Transport } from '@coracle/raft-core'

/**
 * Connects members. A transport reaches peers by id, and a newcomer knows none: so a network also
 * carries requests to an address.
 */
export interface Network {
  attach(endpoint: Endpoint): Port
}

/** A member as its network sees it. */
export interface Endpoint {
  readonly id: NodeId
  readonly address: string
  /** The time after which a request of this member fails. */
  readonly timeoutMs: number
  /** Replies to a request of another member. Rejects if it is invalid. */
  readonly reply: (request: string) => Promise<string>
}

/** The access of one member to its network. Disposal ends the transport and all requests. */
export interface Port extends AsyncDisposable {
  /** Not started yet. */
  readonly transport: Transport
  /** Sends a request once, and resolves with the reply to it. Rejects with the reason if none came. */
  request(address: string, request: string): Promise<string>
  /** All addresses that a name stands for. Default: the name itself. */
  resolve?(name: string): Promise<readonly string[]>
}
