/**
 * Tracks call deadlines. Most calls finish long before their deadline, so insertion and removal
 * must be cheap. Calls are grouped into slots of a few milliseconds that share a single timer.
 */
import { capDelay } from '@coracle/raft-core/internal'
import { Code, type Status } from './status.ts'

const SLOT_MS = 8
const EXCEEDED: Status = { code: Code.DEADLINE_EXCEEDED, message: 'context deadline exceeded' }

export interface Expiring {
  /** A `performance.now()` timestamp, or null if there is no deadline. */
  readonly deadline: number | null
  /** Ends the call at its deadline, sending `status` to the client if possible. */
  expire(status: Status): void
}

export class Deadlines {
  readonly #status: Status
  readonly #slots = new Map<number, Set<Expiring>>()
  #timer: NodeJS.Timeout | null = null
  #timerSlot = Infinity

  constructor(status: Status = EXCEEDED) {
    this.#status = status
  }

  add(call: Expiring): void {
    if (call.deadline === null) return
    const slot = slotOf(call.deadline)
    const calls = this.#slots.get(slot)
    if (calls === undefined) this.#slots.set(slot, new Set([call]))
    else calls.add(call)
    if (slot < this.#timerSlot) this.#waitFor(slot)
  }

  remove(call: Expiring): void {
    if (call.deadline === null) return
    const slot = slotOf(call.deadline)
    const calls = this.#slots.get(slot)
    if (calls === undefined) return
    calls.delete(call)
    if (calls.size === 0) this.#slots.delete(slot)
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#slots.clear()
  }

  #waitFor(slot: number): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timerSlot = slot
    const delayMs = capDelay(slot * SLOT_MS - performance.now())
    this.#timer = setTimeout(() => this.#expire(), Math.max(0, delayMs))
    this.#timer.unref()
  }

  #expire(): void {
    this.#timer = null
    this.#timerSlot = Infinity
    const now = performance.now()
    let next = Infinity
    for (const [slot, calls] of this.#slots)
      if (slot * SLOT_MS <= now) {
        this.#slots.delete(slot)
        for (const call of calls) call.expire(this.#status)
      } else if (slot < next) next = slot
    if (next < this.#timerSlot && next !== Infinity) this.#waitFor(next)
  }
}

/** The first slot that starts at or after the deadline. */
function slotOf(deadline: number): number {
  return Math.ceil(deadline / SLOT_MS)
}
