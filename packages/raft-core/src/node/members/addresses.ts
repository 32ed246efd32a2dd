import type { Transport } from '../../contracts/transport.ts'
import type { Heartbeat, Message, PreVote, RequestVote } from '../../messages.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { NodeId, Peer } from '../../types.ts'

/**
 * Maximum number of peer addresses to cache from incoming messages. It is well above any realistic
 * cluster size. The oldest address is evicted first.
 */
const MAX_LEARNED = 64

/** Limits the growth of the time for which each address is tried, as a multiple of `minTicks`. */
const MAX_BACKOFF = 8

/** A member's fallback address. */
interface Alternative {
  readonly address: string
  /** The tick since which the current address is tried, or -Infinity to switch at the first failure. */
  readonly since: number
  /** The number of switches since the last connection. */
  readonly switches: number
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
 *
 * If several members have moved, none of their messages arrive. The node therefore also tries the
 * addresses in its options, until it has connected to the member.
 *
 * A member can also be given a new address while it runs. It then advertises that address before it
 * listens there. So if a member advertises an address that has not connected, the address of the last
 * connection becomes the fallback.
 */
export class Addresses {
  readonly #transport: Transport
  #known: readonly Peer[]
  /** Addresses taken from incoming messages. They override the addresses in `#known`. */
  readonly #learned = new Map<NodeId, string>()
  /** The non-members in `#learned` that have sent only pre-votes. */
  readonly #untrusted = new Set<NodeId>()
  /** Fallback addresses by member id. */
  readonly #alternatives = new Map<NodeId, Alternative>()
  /** The address of the last connection to each peer. Empty on a shared transport, or without `onUp`. */
  readonly #lastConnected = new Map<NodeId, string>()

  /** Addresses from the options that differ from the membership and may still be correct. */
  readonly #configured = new Map<NodeId, string>()

  constructor(transport: Transport, contacts: readonly Peer[]) {
    this.#transport = transport
    this.#known = contacts
  }

  /** Sets the stored addresses, with the `configured` addresses as fallbacks. */
  start(peers: readonly Peer[], configured: readonly Peer[]): void {
    this.follow(peers)
    for (const { id, address } of new Map(configured.map((peer) => [peer.id, peer])).values()) {
      if (address === '' || address === (this.#knownAddressOf(id) ?? address)) continue
      this.#configured.set(id, address)
      this.#setAlternative(id, address)
    }
  }

  /** Records that the current address of a member works. */
  connected(id: NodeId): void {
    const address = this.#addressOf(id)
    if (address === undefined) return
    const previous = this.#lastConnected.get(id)
    // A shared transport also reports inbound connections, which prove nothing about the address.
    if (this.#transport.raftGroup === undefined) this.#lastConnected.set(id, address)
    const alternative = this.#alternatives.get(id)
    if (alternative === undefined) return
    const configured = this.#configured.get(id)
    if (configured !== undefined || alternative.address === previous) this.#alternatives.delete(id)
    else this.#alternatives.set(id, { ...alternative, switches: 0 })
    if (configured !== address) this.#configured.delete(id)
  }

  /**
   * Updates the addresses after a membership change. A joining node has no membership yet, so it
   * keeps using its `contacts` option while `peers` is empty.
   */
  follow(peers: readonly Peer[]): void {
    for (const { id, address } of peers)
      if (address !== this.#knownAddressOf(id)) {
        this.#learned.delete(id)
        this.#untrusted.delete(id)
        this.#alternatives.delete(id)
        this.#configured.delete(id)
      }
    if (peers.length > 0) this.#known = peers
    this.#announce()
  }

  /**
   * Records the sender's advertised address. The address takes effect immediately if the sender is
   * the leader or has no known address. It is kept as a fallback otherwise, or if the current
   * address is more likely to work.
   */
  learn({ type, from, address }: AddressMessage, raft: Raft, now: number): void {
    const { leader, membership, foreignNodes } = raft
    const isLeader = leader === from
    // Ignore addresses advertised by removed nodes.
    if (!isLeader && membership.removed.some(({ id }) => id === from)) return
    const known = this.#addressOf(from)
    if (address === '') return
    if (type === 'pre-vote' || foreignNodes.has(from)) {
      if (known === undefined) this.#untrusted.add(from)
    } else if (this.#untrusted.delete(from)) return this.#use(from, address)
    if (address === known) return this.#fallBackToLastConnected(from, now)
    // Another cluster may use the same ids, and must not redirect a member's messages.
    if (foreignNodes.has(from) && this.#knownAddressOf(from) !== undefined) return
    if (known === undefined || (isLeader && !this.#prefersCurrent(from, address)))
      this.#use(from, address)
    else this.#setAlternative(from, address)
  }

  /** Whether the current address of a member is more likely to work than the one that it advertises. */
  #prefersCurrent(id: NodeId, advertised: string): boolean {
    // A member without the `address` option advertises its stored address, even if it has moved.
    if (this.#configured.has(id) && advertised === this.#knownAddressOf(id)) return true
    const alternative = this.#alternatives.get(id)
    const hasFailed = alternative?.address === advertised && Number.isFinite(alternative.since)
    return hasFailed && this.#addressOf(id) === this.#lastConnected.get(id)
  }

  /** The current address is still tried for `minTicks`, because its connection may be opening. */
  #fallBackToLastConnected(id: NodeId, now: number): void {
    const address = this.#lastConnected.get(id)
    if (address !== undefined && address !== this.#addressOf(id))
      this.#setAlternative(id, address, now)
  }

  #setAlternative(id: NodeId, address: string, since = Number.NEGATIVE_INFINITY): void {
    if (this.#alternatives.get(id)?.address !== address)
      this.#alternatives.set(id, { address, since, switches: 0 })
  }

  /**
   * Switches to a member's fallback address after a delivery failure. Each address is tried for at
   * least `minTicks`, and for longer in later rounds, to allow time to connect over a slow link.
   */
  switchAddress(
    id: NodeId,
    { now, minTicks }: { readonly now: number; readonly minTicks: number },
  ): void {
    const alternative = this.#alternatives.get(id)
    const address = this.#addressOf(id)
    if (alternative === undefined || address === undefined) return
    const { since, switches } = alternative
    if (now - since < minTicks * Math.min(1 + Math.floor(switches / 4), MAX_BACKOFF)) return
    // If the membership has a third address, that is next. `learn` restores the last connected one.
    const stored = this.#knownAddressOf(id) ?? address
    const isThird = stored !== address && stored !== alternative.address
    const [next, fallback] =
      isThird && address === this.#lastConnected.get(id)
        ? [stored, alternative.address]
        : [alternative.address, address]
    this.#alternatives.set(id, { address: fallback, since: now, switches: switches + 1 })
    this.#use(id, next)
  }

  #use(id: NodeId, address: string): void {
    this.#learned.delete(id)
    this.#learned.set(id, address)
    const [oldest] = this.#learned.keys()
    if (this.#learned.size > MAX_LEARNED && oldest !== undefined) {
      this.#learned.delete(oldest)
      this.#untrusted.delete(oldest)
    }
    this.#announce()
  }

  #addressOf(id: NodeId): string | undefined {
    return this.#learned.get(id) ?? this.#knownAddressOf(id)
  }

  #knownAddressOf(id: NodeId): string | undefined {
    return this.#known.find((peer) => peer.id === id)?.address
  }

  #announce(): void {
    for (const id of this.#lastConnected.keys())
      if (this.#addressOf(id) === undefined) this.#lastConnected.delete(id)
    const known = this.#known.filter(({ id }) => !this.#learned.has(id))
    const learned = [...this.#learned].map(([id, address]) => ({ id, address }))
    this.#transport.setPeers([...known, ...learned], [...this.#untrusted])
  }
}
