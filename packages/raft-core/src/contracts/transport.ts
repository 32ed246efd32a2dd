import type { InstallSnapshot, Message } from '../messages.ts'
import type { NodeId, Peer } from '../types.ts'
import type { GroupContext } from './group-context.ts'

/**
 * Sends messages between nodes. Each node has its own transport.
 *
 * Messages from other members of the cluster must be delivered unmodified, and in the order in
 * which each member sent them. {@link TransportHandlers.acceptsReordering} relaxes this ordering.
 * The transport may drop any message, because Raft retries. Its queues must be bounded.
 *
 * Addressing, security, reconnection and batching are implementation-specific. The caller must
 * dispose the transport. After disposal, no messages are delivered and `send` is a no-op. Disposal
 * is idempotent, and is also allowed before `start`.
 *
 * To add behaviour to an existing transport, use `wrapTransport`.
 */
export interface Transport extends AsyncDisposable {
  /** The node that this transport was created for. If set, `startNode` compares it with `id`. */
  readonly nodeId?: NodeId

  /** The size in bytes above which messages are dropped. The node keeps its messages smaller. */
  readonly maxMessageBytes?: number

  /**
   * True if the transport calls `onUp` and `onDown`. A new node then delays bootstrap while it is
   * still connecting to an initial member, which may already belong to a cluster.
   */
  readonly reportsPeerStatus?: boolean

  /**
   * Set only by the groups of a shared transport.
   *
   * @internal
   */
  readonly raftGroup?: GroupContext

  /**
   * Resolves with true if another transport with this node's id and cluster name listens at `address`.
   * A node passes its stored address before it calls `start`, and does not start if the result is true,
   * because its data is then a copy. Must not disturb the other transport's connections. Resolves with
   * false if there is no response within a few seconds; after ten, the node warns and starts. A shared
   * transport may have been started already, so the transport must not report itself. A negative result
   * may be cached.
   *
   * A slow name lookup must not use up the time for the response, unless `isBestEffort` is set. The
   * node sets that option if its configured addresses match the stored ones. An undetected copy
   * would then receive no messages, because its peers still send them to the original.
   */
  isRunningAt?(address: string, options?: { readonly isBestEffort?: boolean }): Promise<boolean>

  /**
   * Returns the seconds until the transport's certificate or one of its issuers expires, or null if
   * unknown. The node reports the value as a metric. It is negative after the expiry.
   */
  certificateExpirySeconds?(): number | null

  /**
   * Starts listening and delivers incoming messages to `handlers`. Resolves when peers can reach
   * this node. Rejects if listening fails, for example because the address is in use. The transport
   * must also reject a second call, and a call after disposal.
   */
  start(handlers: TransportHandlers): Promise<void>

  /**
   * Sets the peers to connect to, which may include this node. Called whenever the list changes.
   *
   * `untrusted` are the peers that are not members, and are listed only so that this node can reply
   * to them. A transport must not trust them because of their address.
   */
  setPeers(peers: readonly Peer[], untrusted?: readonly NodeId[]): void

  /**
   * Queues the message and returns immediately. Never throws, not even for an unknown peer. Drops
   * the message if the transport has not been started.
   */
  send(message: Message): void

  /**
   * Streams a snapshot to `message.to`, separately from other messages so that heartbeats are never
   * delayed. Calls `open` at most once, when the peer's `onSnapshot` handler opens the stream, and
   * sends no data before then. The transport must reject a second concurrent transfer to the same
   * peer, and a call after disposal.
   *
   * Resolves when the peer's handler resolves. Rejects if the handler rejects or the connection is
   * lost. If `open` or the stream fails, or the signal aborts, rejects with the original reason.
   */
  sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<void>
}

/**
 * Describes how much of a snapshot the receiver already has, as a byte count and a CRC-32. The
 * sender uses this information to resume an interrupted transfer.
 */
export interface HeldSnapshot {
  readonly bytes: number
  readonly checksum: number
  /**
   * Describes the snapshot that the receiver already has (see `snapshotBase`). Set only for an
   * `incremental` transfer. If the transport omits this field, the full snapshot is sent.
   */
  readonly base?: Uint8Array
}

/** The remaining snapshot data, starting at `offset`. */
export interface SnapshotRest {
  readonly offset: number
  readonly chunks: AsyncIterable<Uint8Array>
}

/**
 * Opens a snapshot stream. The receiver calls this function and passes the amount of data that it
 * already has. The transport forwards the call to the sender, which returns the remaining data. A
 * receiver that does not need the snapshot never calls this function, so no data is sent.
 */
export type OpenSnapshot = (held: HeldSnapshot) => Promise<SnapshotRest>

/** Callbacks for incoming messages and peer events. They never throw. */
export interface TransportHandlers {
  /**
   * If true, the transport may send bulk messages (`append-entries`, and `propose` unless it is `urgent`) on a separate
   * channel, so that they do not delay heartbeats, votes and replies. Order must be preserved
   * within each channel. Raft nodes enable this flag. Default false.
   */
  readonly acceptsReordering?: boolean
  onMessage(message: Message): void
  /**
   * Called when a peer wants to send a snapshot. To receive the data, call `open`. The transport
   * must reject a second call of `open`. The stream either delivers the data intact or throws.
   * Resolve once the snapshot is stored, or reject to report a failure to the sender.
   */
  onSnapshot(message: InstallSnapshot, open: OpenSnapshot): Promise<void>
  /**
   * Called when the transport fails to deliver messages to a peer. This notification is only a
   * hint, so it does not need to be timely or reliable. Never call it from within `send`.
   */
  onUnreachable(peer: NodeId): void
  /**
   * Called when a peer's process has exited. If the peer was the leader, a follower starts an
   * election immediately. A transport can detect an exit in two ways:
   *
   * - The peer has no open connection, and new connections are refused or closed without data.
   * - The peer's handshake shows that it restarted.
   *
   * Call this handler only after delivering the last message from the exited process. Never call it
   * for a timeout, a full queue or a rejected handshake. Exit detection is optional. A false report
   * is harmless, but simultaneous false reports on a majority of nodes cause a leader change.
   */
  onDown?(peer: NodeId): void
  /**
   * Called when a connection to a peer is established. A newly started node uses this notification
   * to find or elect a leader sooner. A node also assumes that the peer's current address works.
   */
  onUp?(peer: NodeId): void
}
