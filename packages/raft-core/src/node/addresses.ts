import type { Transport } from '../contracts/transport.ts'
import type { Heartbeat, Message, PreVote, RequestVote } from '../messages.ts'
import type { Raft } from '../protocol/raft.ts'
import type { NodeId, Peer } from '../types.ts'

/**
 * Maximum number of peer addresses to cache from incoming messages. It is well above any realistic
 * cluster size. The oldest address is evicted first.
 */
const MAX_LEARNED = 64

/** A member's fallback address, and the tick of the last address switch. */
interface Alternative {
  readonly address: string
  readonly since: number
}

/** Messages that contain the address of their sender. */
export type AddressMessage = Heartbeat | PreVote | RequestVote

export function hasAddress(message: Message): message is AddressMessage {
  const { type } = message
  return type === 'heartbeat' || type === 'pre-vote' || type === 'request-vote'
}

/**
 * Tracks peer addresses. They normally come from the membership in the log, but a node that was
 * down when the current leader joined has no address to reply to. Leaders and candidates therefore
 * include their address in their messages.
 *
 * The address in a message can differ from the address in the membership, and either may be
 * outdated. The node then alternates between the two whenever delivery fails.
 */
export class Addresses {
  readonly #transport: Transport
  #known: readonly Peer[]
  /** Addresses taken from incoming messages. They override the addresses in `#known`. */
  readonly #learned = new Map<NodeId, string>()
  /** Fallback addresses by member id. */
  readonly #alternatives = new Map<NodeId, Alternative>()

  constructor(transport: Transport, contacts: readonly Peer[]) {
    this.#transport = transport
    this.#known = contacts
  }

  /**
   * Updates the addresses after a membership change. A joining node has no membership yet, so it
   * keeps using its `contacts` option while `peers` is empty.
   */
  follow(peers: readonly Peer[]): void {
    for (const { id, address } of peers)
      if (address !== this.#knownAddressOf(id)) {
        this.#learned.delete(id)
        this.#alternatives.delete(id)
      }
    if (peers.length > 0) this.#known = peers
    this.#announce()
  }

  /**
   * Records the sender's advertised address. The address takes effect immediately if the sender is
   * the leader or has no known address. Otherwise, it is kept as a fallback.
   */
  learn({ from, address }: AddressMessage, { leader, membership }: Raft): void {
    const isLeader = leader === from
    // Ignore addresses advertised by removed nodes.
    if (!isLeader && membership.removed.some(({ id }) => id === from)) return
    const known = this.#addressOf(from)
    if (address === '' || address === known) return
    if (known !== undefined && !isLeader) {
      if (this.#alternatives.get(from)?.address !== address)
        this.#alternatives.set(from, { address, since: Number.NEGATIVE_INFINITY })
      return
    }
    this.#use(from, address)
  }

  /**
   * Switches to a member's fallback address after a delivery failure. Each address is tried for at
   * least `minTicks`, to allow time to connect.
   */
  switchAddress(
    id: NodeId,
    { now, minTicks }: { readonly now: number; readonly minTicks: number },
  ): void {
    const alternative = this.#alternatives.get(id)
    const address = this.#addressOf(id)
    if (alternative === undefined || address === undefined || now - alternative.since < minTicks)
      return
    this.#alternatives.set(id, { address, since: now })
    this.#use(id, alternative.address)
  }

  #use(id: NodeId, address: string): void {
    this.#learned.delete(id)
    this.#learned.set(id, address)
    const [oldest] = this.#learned.keys()
    if (this.#learned.size > MAX_LEARNED && oldest !== undefined) this.#learned.delete(oldest)
    this.#announce()
  }

  #addressOf(id: NodeId): string | undefined {
    return this.#learned.get(id) ?? this.#knownAddressOf(id)
  }

  #knownAddressOf(id: NodeId): string | undefined {
    return this.#known.find((peer) => peer.id === id)?.address
  }

  #announce(): void {
    const known = this.#known.filter(({ id }) => !this.#learned.has(id))
    const learned = [...this.#learned].map(([id, address]) => ({ id, address }))
    this.#transport.setPeers([...known, ...learned])
  }
}
