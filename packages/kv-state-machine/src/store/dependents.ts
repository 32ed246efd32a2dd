import { RaftError } from '@coracle/raft-core'
import type { WorkBudget } from './work-budget.ts'

/** The cost of an abort, including its listeners. */
const ABORT_COST = 20

/** The leases and mirrors that end when their store stops. */
export class Dependents {
  /** Why the store has stopped, or null while it is running. */
  stopped: RaftError | null = null
  readonly #running = new Set<AbortController>()
  readonly #budget: WorkBudget

  constructor(budget: WorkBudget) {
    this.#budget = budget
  }

  add(dependent: AbortController): void {
    if (this.stopped !== null) return dependent.abort(this.stopped)
    this.#running.add(dependent)
    dependent.signal.addEventListener('abort', () => this.#running.delete(dependent))
  }

  get isActive(): boolean {
    return this.#running.size > 0
  }

  /**
   * Sets `stopped` immediately, and resolves once all dependents have ended. `cause` is null if the
   * store was closed. `unloaded` is set if its group host has closed it.
   */
  async stop(cause: Error | null, unloaded: RaftError | null): Promise<void> {
    this.stopped = unloaded
    this.stopped ??=
      cause === null
        ? new RaftError('STOPPED', 'the store is closed')
        : new RaftError('STOPPED', `the node has stopped: ${cause.message}`, { cause })
    const abort = (dependent: AbortController): void => dependent.abort(this.stopped)
    await this.#budget.forEach([...this.#running], abort, () => ABORT_COST)
  }
}
