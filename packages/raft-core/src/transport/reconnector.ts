import { type Environment, systemEnvironment } from '../environment.ts'
import type { NodeId } from '../types.ts'
import { Absence, type Failure, isRefusal } from './absence.ts'
import { AddressRotation } from './address-rotation.ts'
import { Backoff } from './backoff.ts'
import type { TransportEvent } from './event.ts'

/** The minimum interval between two reports of lost messages. */
const LOST_EVERY_MS = 100

/**
 * The attempts without backoff after a connection has ended. A dying process may close its connections
 * before its listener, which then accepts the first attempt and resets it. A proxy hangs up on all.
 */
const PROBES = 3

/** What a {@link Reconnector} tells its transport of a peer, and asks it. */
export interface PeerReports {
  /** Called when messages to the peer were lost. */
  readonly onLost: (peer: NodeId) => void
  /**
   * Called when the peer has no connection to this node, and all its addresses have refused one or keep
   * hanging up, or it turns out to have restarted.
   */
  readonly onDown?: (peer: NodeId) => void
  /** Called when a connection to the peer is established. */
  readonly onUp?: (peer: NodeId) => void
  /** Whether the peer has a connection for messages to this node. Default: never. */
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
  }
  /**
   * Makes one connection attempt. The caller reports its outcome to the {@link Reconnector}; an
   * exception counts as a failure.
   */
  readonly call: (address: string) => void
  readonly environment?: Environment
}

/**
 * Reconnects to one peer: tries its addresses in turn, with exponential backoff after all have
 * failed. A persistent failure is traced once.
 */
export class Reconnector {
  /** All addresses, as passed to the constructor. */
  readonly address: string
  readonly #parts: ReconnectorParts
  readonly #environment: Environment
  readonly #addresses: AddressRotation
  readonly #backoff: Backoff
  #isClosed = false
  #stopWaiting: (() => void) | null = null
  #why: string | null = null
  #refused: string | null = null
  #lostAt = -Infinity
  #probedAt = -Infinity
  #probesLeft = 0
  readonly #absence = new Absence()
  #incarnation: string | null = null

  constructor(parts: ReconnectorParts) {
    this.address = parts.address
    this.#parts = parts
    this.#environment = parts.environment ?? systemEnvironment()
    this.#addresses = new AddressRotation(parts.address)
    this.#backoff = new Backoff(parts.options)
  }

  /** Connects now, and keeps reconnecting until {@link close}. */
  open(): void {
    try {
      this.#parts.call(this.#addresses.current)
    } catch (error) {
      this.failed(error)
    }
  }

  /** Stops reconnecting. The caller must abort an attempt in progress itself. */
  close(): void {
    this.#isClosed = true
    this.#stopWaiting?.()
    this.#stopWaiting = null
  }

  /** The peer's addresses, starting with the one in use. */
  addresses(): readonly string[] {
    return this.#addresses.inOrder()
  }

  /**
   * Ends the backoff and connects at once: the peer's connection to this node has just begun, so it
   * is running, or ended, so it may be down.
   */
  hurry(): void {
    if (this.#stopWaiting === null) return
    this.#stopWaiting()
    this.#stopWaiting = null
    this.open()
  }

  /** The attempt has succeeded. */
  connected(): void {
    this.#backoff.reset()
    this.#absence.reset()
    this.#why = null
    this.#addresses.succeeded()
    const { peer, options, onUp } = this.#parts
    options.trace({ type: 'peer-connected', peer, address: this.#addresses.current })
    onUp?.(peer)
  }

  /** The attempt has failed. Tries the next address at once, or waits if all have failed. */
  failed(reason: unknown): void {
    this.#fail(reason, isRefusal(reason) ? 'refused' : 'other')
  }

  /** As {@link failed}, if the other end accepted the connection and closed it without sending a byte. */
  hungUp(reason: unknown): void {
    this.#fail(reason, 'hung up')
  }

  /**
   * The peer is opening its connection for messages, and is not heard on it yet. Its `incarnation`
   * differs at each of its starts, so a new one shows that the process which this node knew has ended.
   */
  greeted(incarnation: string): void {
    const hasRestarted = this.#incarnation !== null && this.#incarnation !== incarnation
    this.#incarnation = incarnation
    if (hasRestarted) this.#reportDown()
  }

  /**
   * An established connection has ended. Reconnects at once, to learn whether the peer is down; but
   * after a backoff if that has just been done, or a peer that hangs up would be called in a loop.
   */
  ended(why: string): void {
    this.lost()
    if (this.#isClosed) return
    const now = this.#environment.now()
    const mayProbe =
      this.#parts.onDown !== undefined && now - this.#probedAt >= this.#parts.options.maxReconnectMs
    this.#probesLeft = mayProbe ? PROBES : 0
    if (mayProbe) this.#probedAt = now
    this.#callLater(why, this.#addresses.current)
  }

  /** Drops a message that can never be sent, for example because it is too large. */
  refused(why: string): void {
    const { peer, options } = this.#parts
    if (why !== this.#refused) options.trace({ type: 'message-refused', peer, why })
    this.#refused = why
    this.lost()
  }

  /**
   * Reports lost messages, rate-limited, and never synchronously within the call that lost them.
   */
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
    this.#absence.note(failure)
    const why = this.#addresses.failed(reason instanceof Error ? reason.message : String(reason))
    if (why === null) return this.open()
    const isAbsent = this.#absence.endRound()
    if (isAbsent) this.#probesLeft = 0
    this.#callLater(why, this.address)
    if (isAbsent) this.#reportDown()
  }

  /** A peer that is still heard runs: a proxy has failed, a firewall rejects, or a copy has its id. */
  #reportDown(): void {
    const { peer, onDown, isHeard } = this.#parts
    if (isHeard?.(peer) !== true) onDown?.(peer)
  }

  #callLater(why: string, address: string): void {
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
    this.#stopWaiting = this.#environment.every(waitMs, () => this.hurry())
  }
}
