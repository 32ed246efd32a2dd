/** Commits batches to the cluster, one at a time. */
import { isFull } from '@coracle/etcd-client/internal'
import { assert } from '../base/assert.ts'
import { isTablesError } from '../base/errors.ts'
import type { Batch } from './batch.ts'
import type { Call } from './call.ts'
import { commitDeletions, onlyDeletes, restoreMarkers } from './full-database.ts'
import { Session } from './session.ts'
import type { Store } from './store.ts'
import type { ContentionLock } from './contention-lock.ts'

export class Committer {
  readonly #store: Store
  readonly #session: Session
  readonly #contentionLock: ContentionLock
  /** The in-flight commit. It is aborted when no caller is waiting for it. */
  #commit: { readonly stop: AbortController; readonly waiting: Set<Call> } | null = null

  constructor(store: Store, contentionLock: ContentionLock) {
    this.#store = store
    this.#session = new Session(store)
    this.#contentionLock = contentionLock
  }

  /**
   * Commits a batch of transactions. Settles the transactions' promises if the commit succeeds or
   * its outcome is unknown. On a conflict, nothing is written and the caller must retry the
   * transactions. Rejects if the request fails.
   */
  async commit(batch: Batch, members: readonly Call[]): Promise<void> {
    try {
      await this.#session.prepare(batch)
      const isContended = batch.latestRead > this.#store.link.lastCommit
      await this.#send(members, async (signal) => {
        const isCommitted = await this.#session.commit(batch, signal)
        this.#contentionLock.count(isCommitted, isContended)
        return isCommitted
      })
      if (members.some(({ isSettled }) => !isSettled)) await restoreMarkers(this.#store, batch)
    } catch (error) {
      const alone = members.length === 1 ? members[0]?.attempt : null
      if (!isFull(error) || !alone || !onlyDeletes(alone)) throw error
      // Retry on a linearizable snapshot instead of committing. A local snapshot may be stale, and
      // `commitDeletions` does not detect every stale read.
      if (alone.snapshot.isLocal) return
      await this.#send(members, (signal) => commitDeletions(this.#store, alone, signal))
    }
  }

  /** Stops tracking a settled call. */
  forget(call: Call): void {
    if (this.#commit?.waiting.delete(call) && this.#commit.waiting.size === 0)
      this.#commit.stop.abort()
  }

  /** Closes the commit session. All pending calls must have completed first. */
  close(): Promise<void> {
    return this.#session.close()
  }

  async #send(
    members: readonly Call[],
    send: (signal: AbortSignal) => Promise<boolean>,
  ): Promise<void> {
    assert(this.#commit === null, 'at most one commit may be in flight')
    for (const call of members)
      if (call.attempt?.rollbackReason) call.fail(call.attempt.rollbackReason)
    // Abandon the batch if any call was rejected, because that call's writes must not commit.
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
