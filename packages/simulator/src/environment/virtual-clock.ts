import { systemEnvironment } from '@coracle/raft-core'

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
  readonly #queue: ScheduledEvent[] = []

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
      const event = this.#pop()
      if (event === null) return
      this.#now = event.time
      event.run()
      if (count % EVENTS_PER_TURN === 0) await eventLoopTurn()
      else if (!event.settlesNothing) await promisesSettled()
    }
  }

  #push(delayMs: number, run: () => void, settlesNothing: boolean): void {
    if (!(delayMs >= 0)) throw new RangeError(`a delay cannot be ${delayMs} ms`)
    this.#sequence += 1
    const queue = this.#queue
    const added = { time: this.#now + delayMs, sequence: this.#sequence, run, settlesNothing }
    let at = queue.length
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!isBefore(added, queue[parent] as ScheduledEvent)) break
      queue[at] = queue[parent] as ScheduledEvent
      at = parent
    }
    queue[at] = added
  }

  #pop(): ScheduledEvent | null {
    const queue = this.#queue
    const first = queue[0]
    const last = queue.pop()
    if (first === undefined || last === undefined) return null
    if (queue.length === 0) return first
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= queue.length) break
      const right = queue[child + 1]
      if (right !== undefined && isBefore(right, queue[child] as ScheduledEvent)) child += 1
      if (!isBefore(queue[child] as ScheduledEvent, last)) break
      queue[at] = queue[child] as ScheduledEvent
      at = child
    }
    queue[at] = last
    return first
  }
}

function isBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.time < b.time || (a.time === b.time && a.sequence < b.sequence)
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

/** `process.nextTick` is only available in Node.js. */
interface Ticking {
  readonly process?: { readonly nextTick?: (run: () => void) => void }
}

/**
 * Waits until the microtask queue is empty. In Node.js, a `nextTick` callback queued from a promise
 * runs after all microtasks, and is much cheaper than a full event loop iteration.
 */
function promisesSettled(): Promise<void> {
  const { process } = globalThis as Ticking
  const nextTick = process?.nextTick
  if (nextTick === undefined) return eventLoopTurn()
  return Promise.resolve().then(() => new Promise((resolve) => nextTick(resolve)))
}
