import { onAbort } from '@coracle/raft-core/internal'

/** A condition variable that wakes all waiters. */
export class Notifier {
  readonly #waiters = new Set<() => void>()

  /** Resolves at the next `notify`, or rejects with the signal's reason. */
  async next(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    let wake = (): void => {}
    const woken = new Promise<void>((resolve) => (wake = resolve))
    this.#waiters.add(wake)
    const stopListening = onAbort(signal, wake)
    await woken
    this.#waiters.delete(wake)
    stopListening()
    signal?.throwIfAborted()
  }

  notify(): void {
    for (const wake of this.#waiters) wake()
  }
}
