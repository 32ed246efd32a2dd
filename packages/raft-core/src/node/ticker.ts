import type { Environment } from '../environment.ts'
import type { NodeOptions } from '../options.ts'
import type { Scheduler } from './scheduler.ts'

/**
 * A node's logical clock. All timeouts are measured in ticks. Ticks missed during a process pause
 * are skipped. Otherwise, the election timeout could fire before the node reads the leader's queued
 * messages.
 */
export class Ticker {
  readonly #environment: Environment
  readonly #scheduler: Scheduler
  readonly #options: Pick<NodeOptions, 'tickMs' | 'requestTimeoutTicks'>
  #now = 0
  #isDue = false
  #stop: () => void = () => {}

  constructor(
    environment: Environment,
    scheduler: Scheduler,
    options: Pick<NodeOptions, 'tickMs' | 'requestTimeoutTicks'>,
  ) {
    this.#environment = environment
    this.#scheduler = scheduler
    this.#options = options
  }

  /** The number of ticks since the start. */
  get now(): number {
    return this.#now
  }

  /** The tick at which a request made now times out. */
  get deadline(): number {
    return this.#now + this.#options.requestTimeoutTicks
  }

  /** Starts the timer, or restarts it with the current `tickMs`. */
  start(): void {
    this.stop()
    this.#stop = this.#environment.every(this.#options.tickMs, () => {
      this.#isDue = true
      this.#scheduler.request()
    })
  }

  stop(): void {
    this.#stop()
  }

  /** Returns whether a tick has passed since the last call. */
  take(): boolean {
    if (!this.#isDue) return false
    this.#isDue = false
    this.#now += 1
    return true
  }
}
