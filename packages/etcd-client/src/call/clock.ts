/**
 * Exposes a client's clock to dependent packages, so that a simulation only needs to inject one
 * clock.
 */
import { onAbort } from './abort.ts'
import { after, type Environment, systemEnvironment } from './environment.ts'

/**
 * Property key for a client's environment. It survives object spread and is shared by all copies of
 * this package.
 */
export const ENVIRONMENT: unique symbol = Symbol.for('@coracle/etcd-client/environment')

export class Clock {
  readonly #environment: Environment

  /** Falls back to the system clock for mock clients. */
  constructor(client: object) {
    this.#environment = Reflect.get(client, ENVIRONMENT) ?? systemEnvironment
  }

  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number {
    return this.#environment.now()
  }

  /** Unix time in milliseconds. Not monotonic. */
  date(): number {
    return (this.#environment.date ?? systemEnvironment.date)()
  }

  /** Runs `action` after the delay. Returns a cancel function. */
  after(delayMs: number, action: () => void): () => void {
    return after(this.#environment, delayMs, action)
  }

  /** Resolves after the delay, or as soon as the signal aborts. */
  sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve()
      const wake = (): void => {
        stopTimer()
        stopListening()
        resolve()
      }
      const stopTimer = this.after(delayMs, wake)
      const stopListening = onAbort(signal, wake)
    })
  }

  /** Runs the callback in a later event-loop iteration. */
  schedule(turn: () => void): void {
    this.#environment.schedule(turn)
  }

  /** Yields to the event loop. Resolves after the microtask queue has drained. */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#environment.schedule(resolve))
  }
}
