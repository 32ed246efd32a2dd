import { type Environment, RaftError } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'

/** Owns a member's resources and background tasks. */
export class Lifetime {
  /**
   * Resolves after all resources are disposed. The value is the error that stopped the member, or
   * null after a normal shutdown.
   */
  readonly stopped: Promise<Error | null>
  readonly #environment: Environment
  readonly #ended = new AbortController()
  readonly #resources: AsyncDisposable[] = []
  /** The `reject` functions of pending `wait` calls. */
  readonly #waits = new Set<(reason: unknown) => void>()
  #stop: (cause: Error | null) => void = () => {}

  constructor(environment: Environment) {
    this.#environment = environment
    const ended = new Promise<Error | null>((resolve) => (this.#stop = resolve))
    this.stopped = ended.then((cause) => this.#dispose(cause))
  }

  get signal(): AbortSignal {
    return this.#ended.signal
  }

  /**
   * Registers a resource to dispose at shutdown. Resources are disposed in reverse order of
   * registration.
   */
  own<Resource extends AsyncDisposable>(resource: Resource): Resource {
    this.#resources.unshift(resource)
    return resource
  }

  /** Runs a background task. A failure stops the member. */
  spawn(work: Promise<unknown>): void {
    work.catch((error: Error) => this.end(error))
  }

  /** Runs `work`, rejecting early if `interrupt` is called. */
  wait<Value>(work: () => Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      this.signal.throwIfAborted()
      this.#waits.add(reject)
      work()
        .finally(() => this.#waits.delete(reject))
        .then(resolve, reject)
    })
  }

  async sleep(ms: number): Promise<void> {
    await this.within(ms, new Promise(() => {}))
  }

  /** Waits for `work`, or resolves with undefined after `ms`. */
  async within<Value>(ms: number, work: Promise<Value>): Promise<Value | undefined> {
    let cancel = (): void => {}
    const timeout = new Promise<undefined>((wake) => {
      cancel = runAfter(this.#environment, ms, () => wake(undefined))
    })
    const first = Promise.race([work, timeout])
    try {
      return await this.wait(() => first)
    } finally {
      cancel()
    }
  }

  /**
   * Makes all pending and future `wait` calls reject. Resources are not disposed yet, because
   * startup may still be opening more of them.
   */
  interrupt(reason: unknown): void {
    this.#ended.abort(reason)
    for (const reject of this.#waits) reject(this.signal.reason)
  }

  /** Stops the member. Only the first cause is recorded. */
  end(cause: Error | null): void {
    this.#stop(cause)
    this.interrupt(cause ?? new RaftError('STOPPED', 'the member was closed'))
  }

  async #dispose(cause: Error | null): Promise<Error | null> {
    const errors = cause === null ? [] : [cause]
    for (const resource of this.#resources.splice(0)) {
      try {
        await resource[Symbol.asyncDispose]()
      } catch (error) {
        errors.push(error as Error)
      }
    }
    return errors.length > 1 ? new AggregateError(errors, errors[0]?.message) : (errors[0] ?? null)
  }
}
