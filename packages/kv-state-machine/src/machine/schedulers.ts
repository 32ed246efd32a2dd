import { checkMethods } from '@coracle/raft-core/checks'
import { type EventLoop, type IoScheduler, synchronous, taskScheduler } from '../tasks/scheduler.ts'

/** Decides which scheduler runs a state machine's tasks. */
export class Schedulers {
  /** The scheduler of the `eventLoop` option, which runs all tasks if it is set. */
  readonly #shared: IoScheduler | null
  #first: IoScheduler | null = null

  constructor(eventLoop: EventLoop | undefined) {
    this.#shared = eventLoop === undefined ? null : taskScheduler(eventLoop)
  }

  /**
   * The scheduler for background work. It is `synchronous` until an event loop is known, and never
   * changes afterwards.
   */
  get background(): IoScheduler {
    return this.#shared ?? this.#first ?? synchronous
  }

  /** Returns the scheduler for a new cooperative interface. The first also runs background work. */
  register(loop: EventLoop): IoScheduler {
    checkMethods('loop', loop, ['now', 'schedule'])
    const scheduler = this.#shared ?? taskScheduler(loop)
    this.#first ??= scheduler
    return scheduler
  }
}
