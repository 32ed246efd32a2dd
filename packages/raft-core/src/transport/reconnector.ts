import type { TransportEvent } from '../logging/trace.ts'
import { type Environment, runAfter, systemEnvironment } from '../platform/environment.ts'
import type { NodeId } from '../types.ts'
import { AddressRotation } from './address-rotation.ts'
import { Backoff } from './backoff.ts'
import type { ConnectionWarnings } from './connection-warnings.ts'
import { PeerDownDetector, type Failure, isRefusal } from './peer-down-detector.ts'

/** The minimum interval between two reports of lost messages. */
const LOST_EVERY_MS = 100

/**
 * Number of immediate reconnect attempts after a disconnect. One attempt is not enough to detect
 * that the peer is down, because an exiting process or a proxy may still accept the connection.
 */
const PROBES = 3

/** Callbacks that a {@link Reconnector} uses to report and query a peer's status. */
export interface PeerReports {
  /** Called when messages to the peer were lost. */
  readonly onLost: (peer: NodeId) => void
  /**
   * Called when the peer's process appears to have exited or restarted. An exit is assumed if the
   * peer is not connected to this node, and connections to all of its addresses are refused or
   * repeatedly closed.
   */
  readonly onDown?: (peer: NodeId) => void
  /** Called when a connection to the peer is established. */
  readonly onUp?: (peer: NodeId) => void
  /**
   * Returns whether there is an open inbound connection from the peer. If so, the peer is never
   * reported as down. Defaults to false.
   */
  readonly isHeard?: (peer: NodeId) => boolean
}

export interface ReconnectorParts extends PeerReports {
  readonly peer: NodeId
  /** One address, or several separated by commas. */
  readonly address: string
  readonly options: {
    readonly minReconnectMs: number
    readonly maxReconnectMs: number
    readonly trace: (event: TransportEvent) => void
    /** @internal */
    readonly warnings?: Pick<ConnectionWarnings, 'connected' | 'failed' | 'droppedMessage'>
  }
  /**
   * Starts a connection attempt. The implementation must report the result by calling `connected`,
   * `failed` or `hungUp` on the {@link Reconnector}. Throwing also counts as a failed attempt.
   */
  readonly call: (address: string) => void
  readonly environment?: Environment
}

/**
 * Keeps reconnecting to one peer. Tries each of the peer's addresses in order, and backs off
 * exponentially once every address has failed. Repeated identical failures emit only one trace
 * event.
 */
export class Reconnector {
  /** The peer's comma-separated address list. */
  readonly address: string
  readonly #parts: ReconnectorParts
  readonly #environment: Environment
  readonly #addresses: AddressRotation
  readonly #backoff: Backoff
  #isClosed = false
  #isConnected = false
  #stopWaiting: (() => void) | null = null
  #why: string | null = null
  #refused: string | null = null
  #lostAt = -Infinity
  #probedAt = -Infinity
  #probesLeft = 0
  readonly #downDetector = new PeerDownDetector()
  #incarnation: string | null = null

  constructor(parts: ReconnectorParts) {
    this.address = parts.address
    this.#parts = parts
    this.#environment = parts.environment ?? systemEnvironment()
    this.#addresses = new AddressRotation(parts.address)
    this.#backoff = new Backoff(parts.options)
  }

  /** @internal */
  get isConnected(): boolean {
    return this.#isConnected
  }

  /** Connects now, and keeps reconnecting until {@link close}. */
  open(): void {
    try {
      this.#parts.call(this.#addresses.current)
    } catch (error) {
      this.failed(error)
    }
  }

  /** Stops reconnecting. Does not abort a connection attempt that is already in progress. */
  close(): void {
    this.#isClosed = true
    this.#stopWaiting?.()
    this.#stopWaiting = null
  }

  /** Returns the peer's addresses, starting with the current address. */
  addresses(): readonly string[] {
    return this.#addresses.inOrder()
  }

  /**
   * Skips the backoff and connects immediately. Call this method when an inbound connection from
   * the peer opens or closes, because the peer may have just started or stopped.
   */
  hurry(): void {
    if (this.#stopWaiting === null) return
    this.#stopWaiting()
    this.#stopWaiting = null
    this.open()
  }

  /** Reports a successful connection attempt. */
  connected(): void {
    this.#isConnected = true
    this.#backoff.reset()
    this.#downDetector.reset()
    this.#why = null
    this.#addresses.succeeded()
    const { peer, options, onUp } = this.#parts
    options.trace({ type: 'peer-connected', peer, address: this.#addresses.current })
    options.warnings?.connected(peer)
    onUp?.(peer)
  }

  /**
   * Reports a failed connection attempt. Tries the next address immediately, or backs off if every
   * address has failed.
   */
  failed(reason: unknown): void {
    this.#fail(reason, isRefusal(reason) ? 'refused' : 'other')
  }

  /**
   * Reports that the peer accepted a connection but closed it without sending data. Retries in the
   * same way as {@link failed}.
   */
  hungUp(reason: unknown): void {
    this.#fail(reason, 'hung up')
  }

  /**
   * Reports a handshake from the peer. Call this before delivering messages from the new
   * connection. `incarnation` identifies the peer's process, so a new value means that the peer
   * restarted.
   */
  greeted(incarnation: string): void {
    const hasRestarted = this.#incarnation !== null && this.#incarnation !== incarnation
    this.#incarnation = incarnation
    if (hasRestarted) this.#reportDown()
  }

  /**
   * Reports that an established connection was closed. The first reconnect is immediate, to find
   * out quickly whether the peer is down. If the connection keeps closing, later reconnects use
   * backoff.
   */
  ended(why: string): void {
    this.#isConnected = false
    this.lost()
    if (this.#isClosed) return
    const now = this.#environment.now()
    const mayProbe =
      this.#parts.onDown !== undefined && now - this.#probedAt >= this.#parts.options.maxReconnectMs
    this.#probesLeft = mayProbe ? PROBES : 0
    if (mayProbe) this.#probedAt = now
    this.#scheduleReconnect(why, this.#addresses.current)
  }

  /**
   * Reports that an outgoing message was dropped because it cannot be sent, for example because it
   * is too large.
   */
  refused(why: string): void {
    const { peer, options } = this.#parts
    if (why !== this.#refused) options.trace({ type: 'message-refused', peer, why })
    options.warnings?.droppedMessage(peer, why)
    this.#refused = why
    this.lost()
  }

  /** Reports message loss. Notifications are rate-limited and always asynchronous. */
  lost(): void {
    const now = this.#environment.now()
    if (now - this.#lostAt < LOST_EVERY_MS) return
    this.#lostAt = now
    this.#environment.schedule(() => {
      if (!this.#isClosed) this.#parts.onLost(this.#parts.peer)
    })
  }

  #fail(reason: unknown, failure: Failure): void {
    if (this.#isClosed) return
    this.#downDetector.note(failure)
    const { peer: id, options } = this.#parts
    options.warnings?.failed({ id, address: this.#addresses.current }, reason)
    const why = this.#addresses.failed(reason instanceof Error ? reason.message : String(reason))
    if (why === null) return this.open()
    const isAbsent = this.#downDetector.endRound()
    if (isAbsent) this.#probesLeft = 0
    this.#scheduleReconnect(why, this.address)
    if (isAbsent) this.#reportDown()
  }

  /**
   * Calls `onDown`, unless the peer is still connected to this node. A connected peer is clearly
   * running, so the failure must have another cause, such as a proxy, a firewall or a duplicate
   * node id.
   */
  #reportDown(): void {
    const { peer, onDown, isHeard } = this.#parts
    if (isHeard?.(peer) !== true) onDown?.(peer)
  }

  #scheduleReconnect(why: string, address: string): void {
    const { peer, options } = this.#parts
    if (why !== this.#why) {
      this.#why = why
      options.trace({ type: 'peer-unreachable', peer, address, why })
    }
    if (this.#probesLeft > 0) {
      this.#probesLeft -= 1
      return this.open()
    }
    const waitMs = this.#backoff.nextMs(this.#environment.random())
    this.#stopWaiting = runAfter(this.#environment, waitMs, () => this.hurry())
  }
}
