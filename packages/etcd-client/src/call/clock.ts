/** The time of a client, for the packages that stand on it. A simulation thus replaces one clock for all. */
import { onAbort } from './abort.ts'
import { after, type Environment, systemEnvironment } from './environment.ts'

/** The property of a client. It survives a spread, and is the same in every copy of this package. */
export const ENVIRONMENT: unique symbol = Symbol.for('@coracle/etcd-client/environment')

export class Clock {
  readonly #environment: Environment

  /** A mock of a client gets real time. */
  constructor(client: object) {
    this.#environment = Reflect.get(client, ENVIRONMENT) ?? systemEnvironment
  }

  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number {
    return this.#environment.now()
  }

  /** Milliseconds since 1970. This time may be set back. */
  date(): number {
    return (this.#environment.date ?? systemEnvironment.date)()
  }

  /** Runs `action` once after the delay, unless the returned function is called first. */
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

  /** Runs `turn` in a later turn of the event loop. */
  schedule(turn: () => void): void {
    this.#environment.schedule(turn)
  }

  /** Resolves in a later turn of the event loop, when all pending promises have settled. */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => this.#environment.schedule(resolve))
  }
}
