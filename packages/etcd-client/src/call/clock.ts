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

  /** Resolves after the delay. Rejects with the abort reason as soon as the signal aborts. */
  async sleepOrThrow(delayMs: number, signal: AbortSignal): Promise<void> {
    await this.sleep(delayMs, signal)
    signal.throwIfAborted()
  }

  /**
   * Retries an idempotent action, with a fixed delay, while it fails with a retryable error. Rejects
   * with the abort reason instead of retrying if the signal aborts.
   */
  async retry<Result>(
    action: () => Promise<Result>,
    isRetryable: (error: unknown) => boolean,
    delayMs: number,
    signal: AbortSignal,
  ): Promise<Result> {
    for (;;) {
      try {
        return await action()
      } catch (error) {
        if (!isRetryable(error)) throw error
      }
      await this.sleepOrThrow(delayMs, signal)
    }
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
