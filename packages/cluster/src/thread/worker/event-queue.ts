import type { RaftEvent } from '@coracle/raft-core'
import type { Event, ToMain } from '../shared/calls.ts'

/**
 * Maximum number of undelivered events of each kind. The limits are separate, so that a flood of
 * trace events does not cause log events to be dropped.
 */
const LIMITS = { log: 1_000, trace: 50_000, write: 10_000 }
/**
 * Frequent trace events. They are buffered for up to one tick, to avoid waking the main thread for
 * each event.
 */
const FREQUENT = new Set(['message-sent', 'message-received', 'entries-appended'])

/**
 * Sends log, trace and metric events to the main thread. Events are dropped if the main thread
 * falls behind.
 */
export class EventQueue {
  readonly #main: ToMain
  readonly #events: Event[] = []
  #capacity = { ...LIMITS }
  #dropped = 0

  constructor(main: ToMain) {
    this.#main = main
  }

  add(event: Event): void {
    if (this.#capacity[event[0]]-- > 0) this.#events.push(event)
    else this.#dropped += 1
    if (event[0] === 'log' || (event[0] === 'trace' && !FREQUENT.has(event[1].type))) this.flush()
  }

  trace(event: RaftEvent): void {
    if ('cause' in event)
      this.add(['trace', { ...event, cause: null }, this.#main.errors.encode(event.cause)])
    else this.add(['trace', event])
  }

  flush(): void {
    if (this.#events.length > 0) this.#main.notify('events', this.#events.splice(0))
  }

  /**
   * Waits until the main thread has received all queued events, then resets the queue's capacity.
   */
  async drain(): Promise<void> {
    this.flush()
    await this.#main.call('ping', null)
    const count = this.#dropped
    this.#capacity = { ...LIMITS }
    this.#dropped = 0
    if (count === 0) return
    const message = `dropped ${count} log, trace and metric events that the main thread did not read in time`
    this.add(['log', { level: 'warn', type: 'events-dropped', message, fields: { count } }])
  }
}
