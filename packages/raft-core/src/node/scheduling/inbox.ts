import type { Message } from '../../messages.ts'
import type { NodeOptions } from '../../options.ts'
import type { NodeId } from '../../types.ts'
import type { Scheduler } from './scheduler.ts'

/** Buffers incoming messages and peer status events until the next run loop iteration. */
export class Inbox {
  readonly #scheduler: Scheduler
  readonly #options: Pick<NodeOptions, 'maxPendingMessages'>
  #messages: Message[] = []
  /** Peers reported as unreachable. The set removes duplicate reports within an iteration. */
  #unreachable = new Set<NodeId>()
  #down = new Set<NodeId>()
  #up = new Set<NodeId>()

  constructor(scheduler: Scheduler, options: Pick<NodeOptions, 'maxPendingMessages'>) {
    this.#scheduler = scheduler
    this.#options = options
  }

  /**
   * Queues a message, or drops it if `maxPendingMessages` is reached. Raft tolerates message loss.
   */
  receive(message: Message): void {
    if (this.#scheduler.isOver || this.#messages.length >= this.#options.maxPendingMessages) return
    this.#messages.push(message)
    this.#scheduler.request()
  }

  noteUnreachable(peer: NodeId): void {
    if (this.#scheduler.isOver) return
    this.#unreachable.add(peer)
    this.#scheduler.request()
  }

  noteDown(peer: NodeId): void {
    if (this.#scheduler.isOver) return
    this.#down.add(peer)
    this.#scheduler.request()
  }

  noteUp(peer: NodeId): void {
    if (this.#scheduler.isOver) return
    this.#up.add(peer)
    this.#scheduler.request()
  }

  takeMessages(): readonly Message[] {
    const messages = this.#messages
    if (messages.length > 0) this.#messages = []
    return messages
  }

  takeUnreachable(): Iterable<NodeId> {
    const unreachable = this.#unreachable
    if (unreachable.size > 0) this.#unreachable = new Set()
    return unreachable
  }

  takeDown(): Iterable<NodeId> {
    const down = this.#down
    if (down.size > 0) this.#down = new Set()
    return down
  }

  takeUp(): Iterable<NodeId> {
    const up = this.#up
    if (up.size > 0) this.#up = new Set()
    return up
  }
}
