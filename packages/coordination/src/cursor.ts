/** Reads and updates a schedule's cursor: the key that records the most recent scheduled run. */
import type { Condition } from '@coracle/etcd-client'
import type { Grant } from './grant.ts'
import type { Pair } from './store.ts'
import type { Lock } from './options.ts'
import { formatProgress, parseProgress, type Progress } from './progress.ts'
import { afterGrace, retry, RETRY_MS, retryWhileFull } from './waiting.ts'

/** How long to keep trying to record a run's outcome after shutdown or loss of leadership. */
const RECORD_GRACE_MS = 3_000

export class Cursor {
  readonly #lock: Lock
  readonly #key: string
  readonly #grant: Grant
  /**
   * The last observed revision of the cursor key. Writes are conditional on this revision, so that
   * a delayed write cannot overwrite a newer value.
   */
  #modRevision = 0

  constructor(lock: Lock, grant: Grant) {
    this.#lock = lock
    // Store the cursor outside the `name/` prefix, because every key under that prefix counts as an
    // election candidate.
    this.#key = `${lock.name}.cursor`
    this.#grant = grant
  }

  /** Reads the schedule's stored progress. Returns null for a new schedule. */
  async read(): Promise<Progress | null> {
    const { signal } = this.#grant
    const pair = await retry(
      this.#lock.clock,
      () => this.#lock.etcd.get(this.#key, { signal }),
      signal,
    )
    this.#modRevision = pair?.modRevision ?? 0
    if (pair === null) return null
    const progress = parseProgress(pair.text)
    if (progress === null)
      throw new Error(
        `${this.#key} is not a schedule cursor: delete the key or choose another name`,
      )
    return progress
  }

  /**
   * Stores the schedule's progress. Returns false if leadership was lost or the cursor key changed
   * since the last read.
   */
  async move(progress: Progress): Promise<boolean> {
    const { held, signal } = this.#grant
    const { isWritten } = await this.#write(progress, [held], signal)
    if (isWritten) return true
    // Pause before the caller retries. If the write failed because leadership was lost, the abort
    // signal will fire shortly.
    await this.#lock.clock.sleepOrThrow(RETRY_MS, signal)
    return false
  }

  /**
   * Marks a run as complete, even during shutdown or after losing leadership.
   *
   * A former leader may do this even while the new leader is retrying the same run. This matters
   * for a job that loses leadership on every attempt. Such a job would otherwise be repeated until
   * it reached `maxAttempts`.
   */
  async finish(progress: Progress, conditions: readonly Condition[]): Promise<void> {
    using grace = afterGrace(this.#lock.clock, this.#grant.signal, RECORD_GRACE_MS)
    try {
      await this.#recordOutcome(progress, conditions, grace.signal)
    } catch (error) {
      if (!grace.signal.aborted) throw error
      this.#lock.report(
        `the run scheduled for ${new Date(progress.tick).toISOString()} completed, but may be retried`,
        `its completion could not be recorded within ${RECORD_GRACE_MS} ms`,
      )
    }
  }

  /**
   * Exempts the started attempt from `maxAttempts`, unless leadership was lost. Errors are reported
   * instead of thrown, because the application may close its client right after the abort.
   */
  async exemptAttempt(started: Progress): Promise<void> {
    using grace = afterGrace(this.#lock.clock, this.#grant.signal, RECORD_GRACE_MS)
    const progress = { ...started, shutdowns: (started.shutdowns ?? 0) + 1 }
    try {
      await this.#recordOutcome(progress, [this.#grant.held], grace.signal)
    } catch (error) {
      this.#lock.report(
        `the run scheduled for ${new Date(progress.tick).toISOString()} has ended, and the attempt may count towards maxAttempts`,
        grace.signal.aborted ? `its end was not recorded within ${RECORD_GRACE_MS} ms` : error,
      )
    }
  }

  /** Writes `progress` even if the cursor has changed, provided that the same run is pending. */
  async #recordOutcome(
    progress: Progress,
    conditions: readonly Condition[],
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      const { isWritten, stored } = await this.#write(progress, conditions, signal)
      if (isWritten || stored === undefined || stored.modRevision === this.#modRevision) return
      const current = parseProgress(stored.text)
      if (current?.tick !== progress.tick || current.attempts === 0) return
      this.#modRevision = stored.modRevision
    }
  }

  async #write(
    progress: Progress,
    conditions: readonly Condition[],
    signal: AbortSignal,
  ): Promise<{ readonly isWritten: boolean; readonly stored: Pair | undefined }> {
    const { etcd, report } = this.#lock
    const key = this.#key
    // Include the fencing token, which makes the value unique to this leader. If a response is
    // lost, the retry can compare the stored value to see whether the first attempt succeeded.
    const value = formatProgress(progress, this.#grant.token)
    const txn = {
      compare: [...conditions, { key, modRevision: this.#modRevision }],
      success: [{ put: key, value }, { get: key }],
      failure: [{ get: key }],
    }
    const { results } = await retryWhileFull(
      this.#lock.clock,
      () => etcd.txn(txn, { signal }),
      signal,
      report,
    )
    const stored = results.at(-1)?.[0]
    const isWritten = stored?.text === value
    if (isWritten) this.#modRevision = stored.modRevision
    return { isWritten, stored }
  }
}
