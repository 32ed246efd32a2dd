import { RaftError } from '@coracle/raft-core'

/** The leases and mirrors that end when their store stops. */
export class Dependents {
  /** Why the store has stopped, or null while it is running. */
  stopped: RaftError | null = null
  readonly #running = new Set<AbortController>()

  add(dependent: AbortController): void {
    if (this.stopped !== null) return dependent.abort(this.stopped)
    this.#running.add(dependent)
    dependent.signal.addEventListener('abort', () => this.#running.delete(dependent))
  }

  get isActive(): boolean {
    return this.#running.size > 0
  }

  /** `cause` is null if the store was closed. `unloaded` is set if its group host has closed it. */
  stop(cause: Error | null, unloaded: RaftError | null): void {
    this.stopped = unloaded
    this.stopped ??=
      cause === null
        ? new RaftError('STOPPED', 'the store is closed')
        : new RaftError('STOPPED', `the node has stopped: ${cause.message}`, { cause })
    for (const dependent of this.#running) dependent.abort(this.stopped)
  }
}
