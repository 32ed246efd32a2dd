import { type ProposeOptions, RaftError, type Term } from '@coracle/raft-core'
import { bindContext } from '@coracle/raft-core/internal'
import { checkFunction } from '@coracle/raft-core/checks'
import type { Approval, ToWorker } from '../shared/calls.ts'
import type { SharedValue } from '../shared/shared-value.ts'

/**
 * Confirms to the worker's `ProposalGate` that the callers of pending requests are still waiting.
 */
export class Approvals {
  readonly #heartbeat: SharedValue<number>
  readonly #checks = new Map<number, () => boolean>()
  #lastId = 0

  constructor(worker: ToWorker, heartbeat: SharedValue<number>) {
    this.#heartbeat = heartbeat
    worker.serve({
      findUnwanted: (ids) => ({
        unwanted: ids.filter((id) => this.#checks.get(id)?.() === false),
        atMs: heartbeat.read(),
      }),
    })
  }

  /**
   * Sends a request with an approval for `term`, or with null if the caller cannot cancel it. A
   * `term` of 0 defers the `isWanted` callback until the worker is ready to send the request.
   */
  async run<Value>(
    { signal, isWanted }: ProposeOptions,
    term: Term,
    send: (approval: Approval | null) => Promise<Value>,
  ): Promise<Value> {
    if (signal === undefined && isWanted === undefined) return await send(null)
    if (isWanted !== undefined) checkFunction('isWanted', isWanted)
    const callback = isWanted && bindContext(isWanted)
    const check = (): boolean => signal?.aborted !== true && callback?.() !== false
    if (term > 0 && !check())
      throw new RaftError('PROPOSAL_DROPPED', 'the request was cancelled before it was sent')
    const id = ++this.#lastId
    this.#checks.set(id, check)
    try {
      return await send({ id, term, atMs: this.#heartbeat.read() })
    } finally {
      this.#checks.delete(id)
    }
  }
}
