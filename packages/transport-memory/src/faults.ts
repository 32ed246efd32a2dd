/**
 * Fault injection between nodes: interceptors, partitions, message loss and delay. No faults by
 * default.
 */
import type { Environment, Message, NodeId } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { wrongType } from '@coracle/raft-core/checks'

/** A message interceptor. Returns the original message, a replacement, or null to drop it. */
export type Rule = (message: Message) => Message | null

/**
 * A random delay, uniformly distributed in [`minMs`, `maxMs`). Messages between each pair of nodes
 * stay in order.
 */
export interface Delay {
  readonly minMs: number
  readonly maxMs: number
}

interface Delayed {
  readonly message: Message
  readonly dueAt: number
}

export class Faults {
  /** Whether any fault is configured; if not, messages take the fast path. */
  active = false
  readonly #environment: Environment
  readonly #maxQueued: number
  readonly #arrive: (message: Message) => void
  readonly #cuts = new Set<string>()
  readonly #rules = new Set<Rule>()
  readonly #queues = new Map<string, Delayed[]>()
  #loss = 0
  #delay: Delay = { minMs: 0, maxMs: 0 }

  constructor(environment: Environment, maxQueued: number, arrive: (message: Message) => void) {
    this.#environment = environment
    this.#maxQueued = maxQueued
    this.#arrive = arrive
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cuts.add(linkKey(from, to))
    this.active = true
  }

  mend(from: NodeId, to: NodeId): void {
    this.#cuts.delete(linkKey(from, to))
    this.#refresh()
  }

  mendAll(): void {
    this.#cuts.clear()
    this.#refresh()
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(linkKey(from, to))
  }

  lose(probability: number): void {
    if (!(probability >= 0 && probability <= 1))
      throw new RangeError(`probability must be from 0 to 1, not ${probability}`)
    this.#loss = probability
    this.#refresh()
  }

  delay(delay: Delay): void {
    if (!(delay.minMs >= 0 && delay.maxMs >= delay.minMs && delay.maxMs < Infinity))
      throw new RangeError(
        `invalid delay from ${delay.minMs} to ${delay.maxMs} ms: expected 0 <= minMs <= maxMs`,
      )
    this.#delay = delay
    this.#refresh()
  }

  intercept(rule: Rule): () => void {
    this.#rules.add(rule)
    this.active = true
    return () => {
      this.#rules.delete(rule)
      this.#refresh()
    }
  }

  /** Applies all interceptors to a message. Returns null if one drops it. */
  applyRules(message: Message): Message | null {
    let current: Message | null = message
    for (const rule of this.#rules) {
      if (current === null) return null
      const result: Message | null = rule(current)
      if (typeof result !== 'object')
        throw wrongType('the result of an interceptor', 'a message or null', result)
      current = result
    }
    return current
  }

  /** Applies the configured faults to a message, and delivers it unless it is dropped. */
  carry(message: Message): void {
    const altered = this.applyRules(message)
    if (altered === null || this.#isLost()) return
    const key = linkKey(altered.from, altered.to)
    const queue = this.#queues.get(key)
    const { minMs, maxMs } = this.#delay
    // To preserve ordering, queue behind any delayed messages even if the delay is now 0.
    if (queue === undefined && maxMs === 0) return this.#arrive(altered)
    const arrivesAt = this.#environment.now() + minMs + this.#environment.random() * (maxMs - minMs)
    if (queue === undefined) {
      this.#queues.set(key, [{ message: altered, dueAt: arrivesAt }])
      this.#wait(key)
    } else if (queue.length < this.#maxQueued) {
      const dueAt = Math.max(arrivesAt, queue.at(-1)?.dueAt ?? 0)
      queue.push({ message: altered, dueAt })
    }
  }

  #isLost(): boolean {
    return this.#loss > 0 && this.#environment.random() < this.#loss
  }

  #wait(key: string): void {
    const queue = this.#queues.get(key) ?? []
    const first = queue[0]
    if (first === undefined) {
      this.#queues.delete(key)
      this.#refresh()
      return
    }
    const remainingMs = Math.max(first.dueAt - this.#environment.now(), 0)
    runAfter(this.#environment, remainingMs, () => {
      this.#release(queue)
      this.#wait(key)
    })
  }

  #release(queue: Delayed[]): void {
    const now = this.#environment.now()
    let due = 0
    while (due < queue.length && (queue[due] as Delayed).dueAt <= now) due++
    for (const late of queue.splice(0, due)) this.#arrive(late.message)
  }

  #refresh(): void {
    this.active =
      this.#cuts.size > 0 ||
      this.#rules.size > 0 ||
      this.#queues.size > 0 ||
      this.#loss > 0 ||
      this.#delay.maxMs > 0
  }
}

function linkKey(from: NodeId, to: NodeId): string {
  return `${from}\n${to}`
}
