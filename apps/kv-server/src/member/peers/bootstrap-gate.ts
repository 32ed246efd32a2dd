/**
 * Prevents a member that lost its disk from voting. Its vote could elect a lagging member, which
 * would discard acknowledged writes.
 *
 * An empty log can mean either a first start or a lost disk, so the member queries its peers at
 * startup to find out whether it has run before. Some peers may be down at that time. Raft messages
 * from each peer are therefore held back until that peer has been queried and reports no conflict.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Message, NodeId, Peer, RaftNode, Transport } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { splitPeerUrls } from './addresses.ts'
import { findBootstrapConflict, JoinError } from './bootstrap-rules.ts'
import { type AskOptions, askCluster } from './peer-client.ts'
import type { ClusterView } from './protocol.ts'

/** The log index of the initial membership, and of a restored snapshot. */
const INITIAL_INDEX = 1
const CHECK_INTERVAL_MS = 10
const CHECKS_PER_POLL = 50
const CHECKS_PER_WARNING = 1_000
const QUERY_TIMEOUT_MS = 10_000
/**
 * The limit on buffered Raft messages. Dropping the excess is safe because Raft retries; the buffer
 * only speeds up the first election.
 */
const MAX_HELD_MESSAGES = 16

/**
 * Thrown with `--auto-join` when the member must join an existing cluster instead of bootstrapping.
 * The log contains only the initial membership.
 */
export class RejoinError extends JoinError {}

export class BootstrapGate {
  readonly #config: ServerConfig
  readonly #tls: () => AskOptions['tls']
  readonly #confirmed = new Set<NodeId>()
  readonly #querying = new Set<NodeId>()
  /** The other initial members. Null until the node has started. */
  #peers: readonly Peer[] | null = null
  #held: Message[] = []
  #deliver: ((message: Message) => void) | null = null
  #failure: JoinError | null = null
  #joinsAutomatically = false
  #isOpen = false

  constructor(config: ServerConfig, tls: () => AskOptions['tls']) {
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
      setPeers: (peers) => transport.setPeers(peers),
      send: (message) => transport.send(message),
      sendSnapshot: (message, open, options) => transport.sendSnapshot(message, open, options),
      [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
    }
  }

  /**
   * Runs the bootstrap check. Resolves with null once an entry from a leader is persisted, or the
   * node stops. The member must wait for the result before publishing its name and client URLs.
   * Otherwise, a crash could leave it known to the cluster but with an empty log, which looks like
   * a lost disk.
   */
  async run(node: Pick<RaftNode, 'status' | 'stopped'>, log: Log): Promise<JoinError | null> {
    let isStopped = false
    const onStopped = (): boolean => (isStopped = true)
    node.stopped.then(onStopped, onStopped)
    const { id, membership, snapshotIndex } = node.status()
    this.#peers = membership.peers.filter((peer) => peer.id !== id)
    // Disable auto-join if a snapshot exists, because joining would discard the restored data.
    this.#joinsAutomatically = this.#config.autoJoin && snapshotIndex === 0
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
    // With --auto-join, wait for all peers instead of a majority. After a scale-up, most members in
    // `--initial-cluster` may be new, and the one unresponsive peer may belong to the existing
    // cluster.
    return !this.#joinsAutomatically || this.#listUnconfirmed().length === 0
  }

  #listUnconfirmed(): readonly Peer[] {
    return this.#peers?.filter(({ id }) => !this.#confirmed.has(id)) ?? []
  }

  #hold(message: Message): void {
    if (this.#held.push(message) > MAX_HELD_MESSAGES) this.#held.shift()
    if (this.#peers === null) return
    // The sender may be missing from the initial member list, or have a new address, if the
    // membership changed after bootstrap.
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
    askCluster(splitPeerUrls(address), { timeoutMs: QUERY_TIMEOUT_MS, tls: this.#tls() })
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
