import type { TransportHandlers } from '../contracts/transport.ts'
import type { Heartbeat, Message, PreVote } from '../messages.ts'
import type { Environment } from '../platform/environment.ts'
import { type NodeId, ORIGIN, type Peer } from '../types.ts'
import type { ResolvedNetworkOptions } from './options.ts'
import { placeToCall } from './places.ts'
import { type PeerTls, verifiesCallerHost } from './tls-options.ts'

/** The remote end of an inbound connection. */
export interface Caller {
  /** The node id that the caller claims. */
  readonly id: NodeId
  readonly remote: string
  /**
   * Checks the caller's certificate against a host name, with `checkCallerIdentity`. Null if the
   * connection has no trusted certificate, which the TLS options must have allowed.
   */
  readonly checkHost: ((host: string) => Error | undefined) | null
}

/** The handlers for the traffic of one inbound connection. */
export type CallerHandlers = Pick<TransportHandlers, 'onMessage' | 'onSnapshot'>

interface Parts {
  readonly options: ResolvedNetworkOptions<PeerTls>
  /** Returns whether the outbound connection to the peer is established. */
  readonly isConnected: (peer: NodeId) => boolean
  readonly clock: Pick<Environment, 'now'>
}

/**
 * Verifies that a caller's certificate is valid for the address of the node that it claims to be.
 *
 * A member that moved, or that joined while this node was down, can only announce its address. Any
 * holder of a trusted certificate could do the same, so an announcement counts only if this node
 * may need it: the member is unreachable at its known address, or an unknown caller may be the
 * leader that this node lacks.
 */
export class CallerVerifier {
  readonly #parts: Parts
  /** Replaced on every change, which invalidates the cached result of each connection. */
  #addresses: ReadonlyMap<NodeId, string> = new Map()
  #lastHeartbeatMs = -Infinity

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Sets the trusted addresses. */
  setPeers(peers: readonly Peer[]): void {
    this.#addresses = new Map(peers.map(({ id, address }) => [id, address]))
  }

  /**
   * Returns the handlers for a caller's connection, or an Error if the handshake must be rejected.
   * The handlers drop traffic for as long as the caller is not verified. They leave the connection
   * open, because the next message or `setPeers` call may supply the caller's address.
   */
  admit({ id, remote, checkHost }: Caller, handlers: CallerHandlers): CallerHandlers | Error {
    const { options, isConnected } = this.#parts
    const { tls, trace } = options
    if (tls === null || !verifiesCallerHost(tls)) return handlers
    const isValid = (address: string): boolean =>
      checkHost === null || address.split(',').some((each) => this.#matches(each, checkHost))
    let known = this.#addresses.get(id)
    const mismatch = (): Error =>
      new Error(
        known === undefined
          ? `unknown node: ${id} is not a peer, and its certificate is not valid for any peer`
          : `wrong certificate: the peer claims to be ${id}, but its certificate is not valid for ${known}`,
      )
    // Reject at once if possible, because a new connection replaces the member's own connection.
    if (known !== undefined && isConnected(id) && !isValid(known)) return mismatch()

    let verifiedFor: object | null = null
    const accepts = (message: Message): boolean => {
      if (verifiedFor !== this.#addresses) {
        // Keep the last address, because a joining node replays memberships without its leader.
        known = this.#addresses.get(id) ?? known
        if (!(known === undefined ? this.#matchesAnyMember(isValid) : isValid(known))) {
          if (!('address' in message && isValid(message.address))) return false
          return known === undefined ? this.#acceptsUnknown(message) : !isConnected(id)
        }
        verifiedFor = this.#addresses
      }
      if (message.type === 'heartbeat' || message.type === 'heartbeat-reply')
        this.#lastHeartbeatMs = this.#parts.clock.now()
      return true
    }
    let isReported = false
    const reject = (): Error => {
      const error = mismatch()
      if (!isReported) trace({ type: 'connection-refused', remote, why: error.message })
      isReported = true
      return error
    }
    return {
      onMessage(message) {
        if (accepts(message)) return handlers.onMessage(message)
        reject()
        if (known !== undefined || message.type !== 'heartbeat') return
        const probe = probeFrom(message)
        if (probe !== null && accepts(probe)) handlers.onMessage(probe)
      },
      onSnapshot: (message, open) =>
        accepts(message) ? handlers.onSnapshot(message, open) : Promise.reject(reject()),
    }
  }

  /**
   * Returns whether a certificate could be a member's, as with a shared or wildcard certificate. A
   * joining node without `contacts` has no address to compare with.
   */
  #matchesAnyMember(isValid: (address: string) => boolean): boolean {
    return this.#addresses.size === 0 || [...this.#addresses.values()].some(isValid)
  }

  /** Decides on a message in which an unknown caller announces an address that it can prove. */
  #acceptsUnknown({ type }: Message): boolean {
    // A pre-vote cannot change the log, or depose a leader that uses CheckQuorum.
    if (type === 'pre-vote') return true
    const { options, clock } = this.#parts
    const isSoleMember = [...this.#addresses.keys()].every((id) => id === options.id)
    return !isSoleMember && clock.now() - this.#lastHeartbeatMs >= options.handshakeTimeoutMs
  }

  /** Applies the identity check of an outbound connection to the address. */
  #matches(address: string, checkHost: NonNullable<Caller['checkHost']>): boolean {
    try {
      const place = placeToCall(address, this.#parts.options)
      // During a migration, a member's plaintext address need not be in its certificate yet.
      if (!place.secure) return true
      return !checkHost('path' in place ? 'localhost' : place.host)
    } catch {
      // The address is invalid.
      return false
    }
  }
}

/**
 * Reduces the heartbeat of an unknown leader to a pre-vote that cannot be granted. If the leader
 * belongs to another cluster, the node can then report the conflict.
 */
function probeFrom({ from, to, address, clusterId }: Heartbeat): PreVote | null {
  if (clusterId === undefined) return null
  return { type: 'pre-vote', from, to, term: 0, lastLog: ORIGIN, address, clusterId }
}
