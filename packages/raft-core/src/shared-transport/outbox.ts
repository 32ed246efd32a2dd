import { Writer } from '../codec/bytes.ts'
import { type Environment, runAfter } from '../platform/environment.ts'
import { encodePacket, Kind, OVERHEAD_BYTES } from './packets.ts'

/** The target size of an envelope. A larger packet is sent by itself. */
const ENVELOPE_BYTES = 128 << 10
/** How much a group may send in one round while other groups are waiting. */
const QUANTUM_BYTES = 64 << 10
/** How often a blocked outbox asks for an acknowledgement, in case an earlier one was lost. */
const PROBE_MS = 200

/** One group's bulk packets that wait for the window to one peer. */
export interface Backlog {
  readonly packets: Uint8Array[]
  bytes: number
  /** Called after the packets were dropped. */
  readonly onLost: () => void
}

/** Limits the total size of all backlogs of a process. */
export class BacklogBudget {
  readonly #maxBytes: number
  readonly #backlogs = new Set<Backlog>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  /** At the limit, drops the largest backlog, so that a flooding group loses only its own messages. */
  push(backlog: Backlog, packet: Uint8Array): void {
    while (this.#bytes > 0 && this.#bytes + packet.length > this.#maxBytes) {
      const largest = [...this.#backlogs].reduce((a, b) => (b.bytes > a.bytes ? b : a))
      this.clear(largest)
      largest.onLost()
    }
    backlog.packets.push(packet)
    this.#resize(backlog, packet.length)
  }

  shift(backlog: Backlog): Uint8Array | undefined {
    const packet = backlog.packets.shift()
    this.#resize(backlog, -(packet?.length ?? 0))
    return packet
  }

  clear(backlog: Backlog): void {
    backlog.packets.length = 0
    this.#resize(backlog, -backlog.bytes)
  }

  #resize(backlog: Backlog, bytes: number): void {
    backlog.bytes += bytes
    this.#bytes += bytes
    if (backlog.bytes > 0) this.#backlogs.add(backlog)
    else this.#backlogs.delete(backlog)
  }
}

interface Dependencies {
  readonly environment: Environment
  readonly budget: BacklogBudget
  readonly windowBytes: number
  readonly maxMessageBytes: number
  readonly send: (packets: Writer, isBulk: boolean) => void
}

/**
 * Collects the packets for one peer, and sends those of an event-loop iteration together.
 *
 * The transport's own queue is first in, first out, so a flooding group could delay all others. At most
 * `windowBytes` of bulk packets are therefore unacknowledged. The rest wait here, and are sent round-robin.
 */
export class Outbox {
  readonly #parts: Dependencies
  readonly #envelopeBytes: number
  readonly #pending = { control: new Writer(), bulk: new Writer() }
  /** The backlogs that may have packets, in round-robin order. */
  readonly #waiting = new Set<Backlog>()
  #sentBytes = 0
  #markedBytes = 0
  #acknowledgedBytes = 0
  #isFlushScheduled = false
  #stopProbing: (() => void) | null = null

  constructor(parts: Dependencies) {
    this.#parts = parts
    this.#envelopeBytes = Math.min(ENVELOPE_BYTES, parts.maxMessageBytes - OVERHEAD_BYTES)
  }

  /** Copies the packet, and sends it on the control connection. */
  sendControl(packet: Uint8Array): void {
    this.#append('control', packet)
  }

  /** Copies the packet, and sends it on the bulk connection when the window allows. */
  sendBulk(backlog: Backlog, packet: Uint8Array): void {
    if (this.#waiting.size === 0 && this.#isWindowOpen) return this.#appendBulk(packet)
    this.#parts.budget.push(backlog, packet.slice())
    this.#waiting.add(backlog)
    this.#keepProbing()
  }

  /** Handles an `echo`. Without an argument, gives up on everything that is in flight. */
  acknowledge(bytes: number = this.#sentBytes): void {
    // A higher count answers an earlier incarnation of this process.
    if (bytes > this.#sentBytes || bytes <= this.#acknowledgedBytes) return
    this.#acknowledgedBytes = bytes
    for (const backlog of this.#waiting) {
      if (!this.#isWindowOpen) return
      this.#waiting.delete(backlog)
      for (const end = this.#sentBytes + QUANTUM_BYTES; backlog.bytes > 0 && this.#sentBytes < end;)
        this.#appendBulk(this.#parts.budget.shift(backlog) as Uint8Array)
      if (backlog.bytes > 0) this.#waiting.add(backlog)
    }
  }

  /** Sends what is pending, and drops the backlogs. */
  close(): void {
    this.#stopProbing?.()
    for (const backlog of this.#waiting) this.#parts.budget.clear(backlog)
    this.#waiting.clear()
    this.#flushAll()
  }

  get #isWindowOpen(): boolean {
    return this.#sentBytes - this.#acknowledgedBytes < this.#parts.windowBytes
  }

  #appendBulk(packet: Uint8Array): void {
    this.#append('bulk', packet)
    this.#sentBytes += packet.length
    if (4 * (this.#sentBytes - this.#markedBytes) >= this.#parts.windowBytes) this.#mark()
  }

  #mark(): void {
    this.#markedBytes = this.#sentBytes
    this.#append('bulk', encodePacket(Kind.mark, '', this.#sentBytes))
  }

  #keepProbing(): void {
    this.#stopProbing ??= runAfter(this.#parts.environment, PROBE_MS, () => {
      this.#stopProbing = null
      if (this.#waiting.size === 0) return
      this.#mark()
      this.#keepProbing()
    })
  }

  #append(lane: 'control' | 'bulk', packet: Uint8Array): void {
    if (this.#pending[lane].length + packet.length > this.#envelopeBytes) this.#flush(lane)
    this.#pending[lane].raw(packet)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    this.#parts.environment.schedule(() => {
      this.#isFlushScheduled = false
      this.#flushAll()
    })
  }

  #flushAll(): void {
    this.#flush('control')
    this.#flush('bulk')
  }

  #flush(lane: 'control' | 'bulk'): void {
    const packets = this.#pending[lane]
    if (packets.length === 0) return
    this.#pending[lane] = new Writer(Math.min(packets.length, this.#envelopeBytes) + OVERHEAD_BYTES)
    this.#parts.send(packets, lane === 'bulk')
  }
}
