import { type NodeOptions, RaftError, type Waiting } from '@coracle/raft-core'
import { checkWaiting, unlessAborted } from '@coracle/raft-core/internal'

const LIMITS = {
  proposals: 'maxPendingProposals',
  reads: 'maxPendingReads',
  operations: 'maxPendingOperations',
} as const

/**
 * Limits the number of in-flight requests to the worker thread. The Raft node has its own limits,
 * but they do not cover requests that are still in the worker's message queue.
 */
export class Requests {
  options: NodeOptions
  readonly #pending = { proposals: 0, reads: 0, operations: 0 }
  #bytes = 0

  constructor(options: NodeOptions) {
    this.options = options
  }

  /**
   * Sends a request unless too many are pending. An aborted request rejects immediately, but counts
   * towards the limit until the worker responds.
   */
  async run<Value>(
    kind: keyof typeof LIMITS,
    waiting: Waiting,
    send: (signal: AbortSignal | undefined) => Promise<Value>,
    bytes = 0,
  ): Promise<Value> {
    checkWaiting(waiting)
    const { signal } = waiting
    signal?.throwIfAborted()
    const isTooLarge =
      bytes > 0 && this.#bytes > 0 && this.#bytes + bytes > this.options.maxPendingProposalBytes
    if (isTooLarge || this.#pending[kind] >= this.options[LIMITS[kind]])
      throw new RaftError(
        kind === 'proposals' ? 'PROPOSAL_DROPPED' : 'UNAVAILABLE',
        `${isTooLarge ? `${this.#bytes} bytes of` : this.#pending[kind]} ${kind} are already pending: retry later`,
      )
    const response = send(signal).finally(() => {
      this.#pending[kind] -= 1
      this.#bytes -= bytes
    })
    this.#pending[kind] += 1
    this.#bytes += bytes
    return await unlessAborted(response, signal)
  }
}
