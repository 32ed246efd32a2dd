/**
 * Prevents a member from voting after a disk loss. Its vote could elect a leader that is missing
 * acknowledged writes.
 *
 * An empty Raft log can mean either a first start or a disk loss. To distinguish them, the member
 * queries its peers to find out whether it has started before. A peer may be down at startup, so
 * each peer's Raft messages are buffered until that peer has been queried.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Message, NodeId, Peer, RaftNode, Transport } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { splitPeerUrls } from './addresses.ts'
import { findBootstrapConflict, JoinError } from './bootstrap-rules.ts'
import { isPasswordOrigin } from './origin.ts'
import { type PeerRequestOptions, fetchClusterView } from './peer-client.ts'
import type { ClusterView } from './protocol.ts'

/** The initial Raft log index of a new or restored cluster. */
const INITIAL_INDEX = 1
const CHECK_INTERVAL_MS = 10
const CHECKS_PER_POLL = 50
const CHECKS_PER_WARNING = 1_000
const QUERY_TIMEOUT_MS = 10_000
/**
 * The maximum number of buffered Raft messages. Older messages are dropped, which is safe because
 * Raft retransmits them. Buffering only speeds up the first election.
 */
const MAX_HELD_MESSAGES = 16

/**
 * Thrown if a member with `--auto-join` finds an existing cluster while bootstrapping. The local
 * Raft log contains no user data yet, so the caller can discard it and join the existing cluster.
 */
export class RejoinError extends JoinError {}

export class BootstrapGate {
  readonly #config: ServerConfig
  readonly #tls: () => PeerRequestOptions['tls']
  readonly #confirmed = new Set<NodeId>()
  readonly #querying = new Set<NodeId>()
  /** The other initial members. Null until the node has started. */
  #peers: readonly Peer[] | null = null
  #held: Message[] = []
  #deliver: ((message: Message) => void) | null = null
  #failure: JoinError | null = null
  #joinsAutomatically = false
  #isOpen = false

  constructor(config: ServerConfig, tls: () => PeerRequestOptions['tls']) {
    this.#config = config
    this.#tls = tls
  }

  wrap(transport: Transport): Transport {
    return {
      start: (handlers) => {
        this.#deliver = (message) => handlers.onMessage(message)
        return transport.start({
          acceptsReordering: handlers.acceptsReordering ?? false,
          onMessage: (message) =>
            this.#admits(message.from) ? handlers.onMessage(message) : this.#hold(message),
          onSnapshot: (message, open) =>
            this.#admits(message.from)
              ? handlers.onSnapshot(message, open)
              : Promise.reject(new Error('the member has not finished its bootstrap check')),
          onUnreachable: (peer) => handlers.onUnreachable(peer),
          onDown: (peer) => handlers.onDown?.(peer),
          onUp: (peer) => handlers.onUp?.(peer),
        })
      },
      setPeers: (peers, untrusted) => transport.setPeers(peers, untrusted),
      send: (message) => transport.send(message),
      sendSnapshot: (message, open, options) => transport.sendSnapshot(message, open, options),
      [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
    }
  }

  /**
   * Queries the peers to verify that bootstrapping is safe, and returns an error if it is not.
   * Returns null once the member has persisted an entry from a leader, or if the node stops.
   *
   * Await this before publishing the member's client URLs. Otherwise, a crash while the Raft log is
   * still empty would look like a disk loss on the next start.
   */
  async run(node: Pick<RaftNode, 'status' | 'stopped'>, log: Log): Promise<JoinError | null> {
    let isStopped = false
    const onStopped = (): boolean => (isStopped = true)
    node.stopped.then(onStopped, onStopped)
    const { id, membership, snapshotIndex } = node.status()
    this.#peers = membership.peers.filter((peer) => peer.id !== id)
    // Disable auto-join after a restore, because joining would discard the restored data.
    const { autoJoin, origin } = this.#config
    this.#joinsAutomatically = autoJoin && (snapshotIndex === 0 || isPasswordOrigin(origin))
    this.#isOpen = !membership.voters.includes(id) || this.#peers.length === 0
    for (let checks = 0; !this.#isOpen && node.status().durableIndex <= INITIAL_INDEX; checks++) {
      if (isStopped) return null
      if (this.#failure !== null && node.status().lastIndex <= INITIAL_INDEX) return this.#failure
      const awaited = this.#listUnconfirmed()
      if (checks % CHECKS_PER_POLL === 0) for (const peer of awaited) this.#query(peer)
      if ((checks + 1) % CHECKS_PER_WARNING === 0 && awaited.length > 0)
        log.warn(
          { 'peer-urls': awaited.map(({ address }) => address) },
          `waiting for ${this.#joinsAutomatically ? 'all' : 'a majority of the'} initial members before bootstrapping`,
        )
      await sleep(CHECK_INTERVAL_MS)
    }
    this.#isOpen = true
    this.#release()
    return null
  }

  #admits(id: NodeId): boolean {
    if (this.#isOpen) return true
    if (this.#failure !== null || !this.#confirmed.has(id)) return false
    // With --auto-join, every peer must be checked, not just a majority. When scaling from 1 to 3
    // members, the two new members could otherwise bootstrap a second cluster while the original
    // member is unreachable.
    return !this.#joinsAutomatically || this.#listUnconfirmed().length === 0
  }

  #listUnconfirmed(): readonly Peer[] {
    return this.#peers?.filter(({ id }) => !this.#confirmed.has(id)) ?? []
  }

  #hold(message: Message): void {
    if (this.#held.push(message) > MAX_HELD_MESSAGES) this.#held.shift()
    if (this.#peers === null) return
    // Prefer the address in the message. If the membership has changed, the initial member list may
    // not contain the sender's current address.
    const sender =
      'address' in message && message.address !== ''
        ? { id: message.from, address: message.address }
        : this.#peers.find(({ id }) => id === message.from)
    if (sender !== undefined) this.#query(sender)
  }

  #release(): void {
    const admitted = this.#held.filter(({ from }) => this.#admits(from))
    this.#held = this.#held.filter(({ from }) => !this.#admits(from))
    for (const message of admitted) this.#deliver?.(message)
  }

  #query({ id, address }: Peer): void {
    if (this.#confirmed.has(id) || this.#querying.has(id)) return
    this.#querying.add(id)
    fetchClusterView(splitPeerUrls(address), { timeoutMs: QUERY_TIMEOUT_MS, tls: this.#tls() })
      .then((view) => (view === null ? undefined : this.#check(id, view)))
      .finally(() => this.#querying.delete(id))
      .catch((cause: unknown) => {
        this.#failure ??= new JoinError('the bootstrap check failed', { cause })
      })
  }

  #check(id: NodeId, view: ClusterView): void {
    const conflict = findBootstrapConflict(this.#config, view)
    if (conflict !== null)
      this.#failure ??= this.#joinsAutomatically
        ? new RejoinError(conflict)
        : new JoinError(conflict)
    const isSameId = view.clusterId === this.#config.clusterId.toString(16)
    if (isSameId && view.origin === this.#config.origin) this.#confirmed.add(id)
    this.#release()
  }
}
