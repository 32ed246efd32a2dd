import type { Environment } from '@coracle/raft-core'
import { onAbort } from '@coracle/raft-core/internal'
import type { WorkBudget } from './work-budget.ts'

/** The interval of `onPoll`, and the precision of the timeout. */
const POLL_MS = 20
/** The cost of resuming a caller, which may have to create an error. */
const WAKE_COST = 8

interface Waiter {
  readonly deadlineMs: number
  readonly wake: () => void
}

interface Context {
  readonly environment: Environment
  readonly budget: WorkBudget
  readonly requestTimeoutMs: number
}

/** The callers that wait for a revision. They share one timer, and each is woken only once. */
export class RevisionWaiters {
  readonly #context: Context
  readonly #onPoll: () => void
  /** All waiters have the same timeout, so they are in the order of their deadlines. */
  readonly #all = new Set<Waiter>()
  readonly #byRevision = new Map<number, Set<Waiter>>()
  #stopPolling = (): void => {}

  /** `onPoll` is called periodically while a caller waits. */
  constructor(context: Context, onPoll: () => void) {
    this.#context = context
    this.#onPoll = onPoll
  }

  get size(): number {
    return this.#all.size
  }

  /** Resolves when the revision is reached, the signal aborts, or the request timeout has passed. */
  wait(revision: number, signal: AbortSignal | undefined): Promise<void> {
    const { environment, budget, requestTimeoutMs } = this.#context
    return new Promise((resolve) => {
      signal?.throwIfAborted()
      const peers = this.#byRevision.get(revision) ?? new Set()
      const wake = (): void => {
        stopListening()
        this.#all.delete(waiter)
        peers.delete(waiter)
        if (peers.size === 0) this.#byRevision.delete(revision)
        if (this.#all.size === 0) this.#stopPolling()
        budget.admit(WAKE_COST, resolve)
      }
      const waiter = { deadlineMs: environment.now() + requestTimeoutMs, wake }
      const stopListening = onAbort(signal, wake)
      if (this.#all.size === 0) this.#stopPolling = environment.every(POLL_MS, () => this.#poll())
      this.#all.add(waiter)
      this.#byRevision.set(revision, peers.add(waiter))
    })
  }

  /** Wakes the callers that wait for a revision in (`from`, `to`]. */
  advance(from: number, to: number): void {
    const revisions =
      to - from < this.#byRevision.size
        ? Array.from({ length: to - from }, (_, at) => from + 1 + at)
        : [...this.#byRevision.keys()].filter((revision) => revision <= to)
    for (const revision of revisions)
      for (const { wake } of this.#byRevision.get(revision) ?? []) wake()
  }

  wakeAll(): void {
    for (const { wake } of this.#all) wake()
  }

  #poll(): void {
    this.#onPoll()
    const nowMs = this.#context.environment.now()
    for (const { deadlineMs, wake } of this.#all) {
      if (deadlineMs > nowMs) return
      wake()
    }
  }
}
