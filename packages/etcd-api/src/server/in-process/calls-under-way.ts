/** Drains the calls of clients in this process, as GOAWAY does for a connection. */
import { NotSentError } from '@coracle/etcd-client/carrier'
import type { Environment } from '@coracle/raft-core'
import { stopped } from '../../protocol/errors.ts'

export class CallsUnderWay {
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

  /** Throws during a drain. The client knows that nothing was sent, and tries again until it ends. */
  checkOpen(): void {
    if (!this.isOpen) throw new NotSentError(stopped.message)
  }

  /** Counts a call until the result is called for the first time. */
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

  /** Refuses new calls until the result is disposed. Resolves when the others have ended, or at the timeout. */
  async drain(): Promise<Disposable> {
    this.#drains += 1
    if (this.#count > 0)
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          stopTimer()
          this.#onIdle.delete(wake)
          resolve()
        }
        const stopTimer = this.#environment.every(this.#timeoutMs, wake)
        this.#onIdle.add(wake)
      })
    return { [Symbol.dispose]: () => (this.#drains -= 1) }
  }
}
