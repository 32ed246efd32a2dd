import type { Environment } from '../environment.ts'
import type { NodeOptions } from '../options.ts'
import type { Turns } from './turns.ts'

/**
 * A node's logical clock. All timeouts are measured in ticks. Ticks missed during a process pause
 * are skipped, so that the node first handles queued messages, which may show that the leader is
 * alive.
 */
export class Ticking {
  readonly #environment: Environment
  readonly #turns: Turns
  readonly #options: Pick<NodeOptions, 'tickMs' | 'requestTimeoutTicks'>
  #now = 0
  #isDue = false
  #stop: () => void = () => {}

  constructor(
    environment: Environment,
    turns: Turns,
    options: Pick<NodeOptions, 'tickMs' | 'requestTimeoutTicks'>,
  ) {
    this.#environment = environment
    this.#turns = turns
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
      this.#turns.request()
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
