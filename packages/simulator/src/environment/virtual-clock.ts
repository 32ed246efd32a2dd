import { systemEnvironment } from '@coracle/raft-core'
import TinyQueue from 'tinyqueue'

interface ScheduledEvent {
  readonly time: number
  readonly sequence: number
  readonly run: () => void
  readonly settlesNothing: boolean
}

/**
 * A virtual clock in milliseconds, backed by a min-heap of events ordered by time and sequence
 * number. Microtasks are drained between events, so event order is deterministic and independent of
 * promise chain length.
 */
export class VirtualClock {
  #now = 0
  #sequence = 0
  readonly #queue = new TinyQueue<ScheduledEvent>(
    [],
    (a, b) => a.time - b.time || a.sequence - b.sequence,
  )

  get now(): number {
    return this.#now
  }

  /** Schedules a callback to run after `delayMs`. */
  after(delayMs: number, run: () => void): void {
    this.#push(delayMs, run, false)
  }

  /** Like `after`, but skips draining microtasks. The callback must not settle any promise. */
  afterSync(delayMs: number, run: () => void): void {
    this.#push(delayMs, run, true)
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve))
  }

  /** Runs events until `isOver` returns true or the queue is empty. */
  async run(isOver: () => boolean): Promise<void> {
    await promisesSettled()
    for (let count = 1; !isOver(); count++) {
      const event = this.#queue.pop()
      if (event === undefined) return
      this.#now = event.time
      event.run()
      if (count % EVENTS_PER_TURN === 0) await eventLoopTurn()
      else if (!event.settlesNothing) await promisesSettled()
    }
  }

  #push(delayMs: number, run: () => void, settlesNothing: boolean): void {
    if (!(delayMs >= 0)) throw new RangeError(`a delay cannot be ${delayMs} ms`)
    this.#sequence += 1
    this.#queue.push({ time: this.#now + delayMs, sequence: this.#sequence, run, settlesNothing })
  }
}

/**
 * The simulation yields to the real event loop after this many events, so that callers can report
 * progress.
 */
const EVENTS_PER_TURN = 1_000

const system = systemEnvironment()

/** Yields to the real event loop, which also drains the microtask queue. */
function eventLoopTurn(): Promise<void> {
  return new Promise((resolve) => system.schedule(resolve))
}

/**
 * Waits until the microtask queue is empty. In Node.js, a `nextTick` callback queued from a promise
 * runs after all microtasks, and is much cheaper than a full event loop iteration.
 */
function promisesSettled(): Promise<void> {
  const { process } = globalThis
  if (process?.nextTick === undefined) return eventLoopTurn()
  return Promise.resolve().then(() => new Promise((resolve) => process.nextTick(resolve)))
}
