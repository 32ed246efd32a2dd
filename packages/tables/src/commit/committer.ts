/** Takes the batch of a round to the cluster, one at a time. */
import { assert } from '../base/assert.ts'
import { isFull, isTablesError } from '../base/errors.ts'
import type { Batch } from './batch.ts'
import type { Call } from './call.ts'
import { commitDeletions, onlyDeletes, restoreMarkers } from './full-database.ts'
import { Session } from './session.ts'
import type { Store } from './store.ts'
import type { Turns } from './turns.ts'

export class Committer {
  readonly #store: Store
  readonly #session: Session
  readonly #turns: Turns
  /** The commit under way, which is given up when none of its members waits any more. */
  #commit: { readonly stop: AbortController; readonly waiting: Set<Call> } | null = null

  constructor(store: Store, turns: Turns) {
    this.#store = store
    this.#session = new Session(store)
    this.#turns = turns
  }

  /**
   * Settles the members if the batch is committed, or if that cannot be found out. Otherwise nothing is
   * written, and they stay in the batch. Rejects if a failure or a refusal is the reason.
   */
  async commit(batch: Batch, members: readonly Call[]): Promise<void> {
    try {
      await this.#session.prepare(batch)
      const isContended = batch.latestRead > this.#store.link.lastCommit
      await this.#send(members, async (signal) => {
        const isCommitted = await this.#session.commit(batch, signal)
        this.#turns.count(isCommitted, isContended)
        return isCommitted
      })
      if (members.some(({ isSettled }) => !isSettled)) await restoreMarkers(this.#store, batch)
    } catch (error) {
      const alone = members.length === 1 ? members[0]?.attempt : null
      if (!isFull(error) || !alone || !onlyDeletes(alone)) throw error
      // Its answer may rest on the snapshot alone, so it waits for a round with a linearizable one.
      if (alone.snapshot.isLocal) return
      await this.#send(members, (signal) => commitDeletions(this.#store, alone, signal))
    }
  }

  /** The call has settled. */
  forget(call: Call): void {
    if (this.#commit?.waiting.delete(call) && this.#commit.waiting.size === 0)
      this.#commit.stop.abort()
  }

  /** Call this when all calls have settled. */
  close(): Promise<void> {
    return this.#session.close()
  }

  async #send(
    members: readonly Call[],
    send: (signal: AbortSignal) => Promise<boolean>,
  ): Promise<void> {
    assert(this.#commit === null, 'a process has one commit under way')
    for (const call of members) if (call.attempt?.refusal) call.fail(call.attempt.refusal)
    // A caller that has its answer was told that nothing is written.
    if (members.some(({ isSettled }) => isSettled)) return
    const stop = new AbortController()
    this.#commit = { stop, waiting: new Set(members) }
    for (const call of members) call.enter('sent')
    try {
      const isCommitted = await send(stop.signal).finally(() => (this.#commit = null))
      if (isCommitted) for (const call of members) call.conclude()
    } catch (error) {
      if (!isTablesError(error, 'OUTCOME_UNKNOWN')) throw error
      for (const call of members) call.fail((error as Error).cause)
    } finally {
      for (const call of members) call.enter('batched')
    }
  }
}
