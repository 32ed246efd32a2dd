/** Tracks in-flight calls from in-process clients, so that they can be drained on shutdown. */
import { NotSentError } from '@coracle/etcd-client/internal'
import type { Environment } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { stopped } from '../../protocol/errors.ts'

export class InFlightCalls {
  readonly #environment: Environment
  readonly #timeoutMs: number
  readonly #onIdle = new Set<() => void>()
  #count = 0
  #drains = 0

  constructor(environment: Environment, timeoutMs: number) {
    this.#environment = environment
    this.#timeoutMs = timeoutMs
  }

  get isOpen(): boolean {
    return this.#drains === 0
  }

  /** Throws a retryable NotSentError while draining. */
  checkOpen(): void {
    if (!this.isOpen) throw new NotSentError(stopped.message)
  }

  /** Registers a call. Returns an idempotent release function. */
  add(): () => void {
    let isCounted = true
    this.#count += 1
    return () => {
      if (!isCounted) return
      isCounted = false
      this.#count -= 1
      if (this.#count === 0) for (const wake of this.#onIdle) wake()
    }
  }

  /**
   * Waits for in-flight calls to finish, up to the timeout. New calls are rejected until the
   * returned handle is disposed.
   */
  async drain(): Promise<Disposable> {
    this.#drains += 1
    if (this.#count > 0)
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          stopTimer()
          this.#onIdle.delete(wake)
          resolve()
        }
        const stopTimer = runAfter(this.#environment, this.#timeoutMs, wake)
        this.#onIdle.add(wake)
      })
    return { [Symbol.dispose]: () => (this.#drains -= 1) }
  }
}
