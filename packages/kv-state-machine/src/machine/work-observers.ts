import { catchRejection, warnOfFailure } from '@coracle/raft-core/internal'
import type { KvCommand } from '../commands/types.ts'

/** An observable operation: a command or a range read. */
export type KvWork = KvCommand | { readonly type: 'range' }

/**
 * Called when an operation starts. Returns a callback that is invoked with a success flag when the
 * operation ends. Neither function may throw. Observers must measure durations themselves, because
 * the state machine has no clock.
 */
export type WorkObserver = (work: KvWork) => (succeeded: boolean) => void

/** Notifies all registered work observers. */
export class WorkObservers {
  #observers: readonly WorkObserver[] = []
  readonly #warn = warnOfFailure('followWork')

  add(observer: WorkObserver): () => void {
    this.#observers = [...new Set([...this.#observers, observer])]
    return () => {
      this.#observers = this.#observers.filter((each) => each !== observer)
    }
  }

  begin(work: KvWork): (succeeded: boolean) => void {
    if (this.#observers.length === 0) return noop
    const ends = this.#observers.map((observer) => observer(work))
    return (succeeded) => {
      for (const end of ends) catchRejection(end?.(succeeded), this.#warn)
    }
  }
}

function noop(): void {}
