/**
 * Tracks calls that are waiting for a promise. All calls waiting for the same promise share one
 * `then` handler. A handler per call would leak memory, because promise handlers cannot be removed.
 */
import type { Call } from './call.ts'

type Waiters = Map<Call, () => void>

export class BlockedCalls {
  readonly #byPromise = new WeakMap<Promise<unknown>, Waiters>()
  readonly #byCall = new WeakMap<Call, Waiters>()
  readonly #halt: (reason: unknown) => void

  constructor(halt: (reason: unknown) => void) {
    this.#halt = halt
  }

  /**
   * Blocks a call on a promise. Invokes `resume` if the promise resolves, and fails the call if the
   * promise rejects.
   */
  add(call: Call, until: Promise<unknown>, resume: () => void): void {
    const waiters = this.#byPromise.get(until) ?? this.#listen(until)
    if (call.isSettled) return
    waiters.set(call, resume)
    this.#byCall.set(call, waiters)
  }

  /** Stops tracking a settled call. */
  delete(call: Call): void {
    this.#byCall.get(call)?.delete(call)
  }

  #listen(until: Promise<unknown>): Waiters {
    const waiters: Waiters = new Map()
    const end = (act: (resume: () => void, call: Call) => void): void => {
      this.#byPromise.delete(until)
      waiters.forEach(act)
    }
    this.#byPromise.set(until, waiters)
    until
      .then(
        () => end((resume) => resume()),
        (error: unknown) => end((_, call) => call.fail(error)),
      )
      .catch(this.#halt)
    return waiters
  }
}
