/**
 * One round of group commit. Runs the queued transactions on a shared snapshot and collects their
 * writes into a batch.
 */
import { assert } from '../base/assert.ts'
import { tooLarge } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import {
  type Attempt,
  isInvalidated,
  type Outcome,
  type Invalidated,
  type Writes,
} from './attempt.ts'
import { Batch } from './batch.ts'
import type { Call } from './call.ts'
import type { Reservations } from './reservations.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** The scheduler methods that a group commit uses, mainly to reschedule transactions. */
export interface Host {
  /** Returns a linearizable snapshot. */
  takeSnapshot(): Snapshot
  /** Queues the transaction for a later batch. */
  requeue(call: Call): void
  /** Requeues the call once the promise resolves. */
  hold(call: Call, until: Promise<unknown>): void
  /** Handles a failed or postponed attempt. */
  recover(call: Call, outcome: Invalidated): void
}

/**
 * The minimum length of a timer tick. A tick is extended to one network round trip if that is
 * longer. The wait for callbacks is measured in ticks, so that event-loop lag does not cause a
 * timeout.
 */
const MIN_TICK_MS = 5
/**
 * Bounds on how long a commit waits for unfinished callbacks, in timer ticks. The wait gets shorter
 * as more transactions become ready to commit.
 */
const MIN_TICKS = 4
const MAX_TICKS = 24
/**
 * Time budget for retrying conflicting transactions within a batch, as a multiple of the duration
 * of their first run. A fixed budget would allow too few retries when many transactions write the
 * same row.
 */
const RERUNS_FACTOR = 2
const MIN_RERUNS_MS = 20
const LIMITS_AGE_MS = 1_000
/**
 * The age at which a transaction stops sharing batches with transactions that keep conflicting. A
 * separate batch costs an extra commit, which is not worthwhile for a short delay.
 */
const ISOLATE_AFTER_MS = 3_000

/**
 * Builds one commit batch. All transaction callbacks run concurrently, so that their reads can
 * share requests. The transactions are then added to the batch in order. If a transaction read a
 * key that the batch modifies, its callback runs again and sees the new value.
 *
 * A transaction whose callback does not finish in time is marked as slow and commits in a later
 * batch.
 */
export class Round {
  readonly snapshot: Snapshot
  readonly batch: Batch
  /** The calls in the batch. */
  readonly members: Call[] = []
  readonly #store: Store
  readonly #host: Host
  readonly #reservations: Reservations
  /** Calls whose callbacks are still running. */
  readonly #running = new Set<Call>()
  /** Calls whose callbacks have finished and that are waiting to be added to the batch. */
  readonly #ready = new Set<Call>()
  /**
   * A linearizable snapshot, used to verify that read-only transactions did not read stale data.
   */
  #confirmation: Snapshot | null = null
  #isFull = false
  #isIsolated = false
  #tickMs = MIN_TICK_MS
  #wake = (): void => {}

  constructor(store: Store, host: Host, reservations: Reservations, snapshot: Snapshot) {
    this.#store = store
    this.#host = host
    this.#reservations = reservations
    this.snapshot = snapshot
    this.batch = new Batch(store, this.snapshot)
  }

  /** Whether a call was deferred because the batch was full. */
  get isFull(): boolean {
    return this.#isFull
  }

  /**
   * Whether the batch is restricted to transactions that were delayed only by the conflicts of
   * other transactions.
   */
  get isIsolated(): boolean {
    return this.#isIsolated
  }

  /**
   * Runs the transactions and builds the commit batch. Transactions that need no commit return
   * immediately. Transactions that cannot commit yet are rescheduled.
   */
  async gather(
    calls: readonly Call[],
    { mayIsolate }: { readonly mayIsolate: boolean },
  ): Promise<void> {
    const { clock } = this.#store
    const began = clock.now()
    await this.#runAll(calls)
    const deadline = clock.now() + Math.max(MIN_RERUNS_MS, RERUNS_FACTOR * (clock.now() - began))
    // A result that is still valid after its batch failed did not cause that failure.
    this.#isIsolated =
      mayIsolate &&
      [...this.#ready].some((call) => call.wasBatched && call.ageMs >= ISOLATE_AFTER_MS)
    for (const call of calls) {
      if (!this.#takeReady(call)) continue
      const attempt = call.attempt as Attempt
      if (this.#isFull || (this.#isIsolated && !call.wasBatched)) this.#host.requeue(call)
      else if (this.batch.isCompatibleWith(attempt)) await this.#admit(call)
      else if (this.#reservations.isSlow(attempt) || clock.now() > deadline)
        this.#host.requeue(call)
      else {
        this.#start(call, new Map(this.batch.writes))
        await this.#awaitCallbacks()
        if (this.#takeReady(call)) await this.#admit(call)
      }
    }
    assert(this.#ready.size + this.#running.size === 0, 'a round must dispatch every call')
    // Yield to the event loop before committing. If a callback is missing an `await`, its late
    // writes can then be detected in time to fail the transaction.
    if (this.members.length > 0) await clock.nextTurn()
  }

  async #runAll(calls: readonly Call[]): Promise<void> {
    const { clock, pacer } = this.#store
    const moves: Promise<void>[] = []
    this.snapshot.isShared = calls.length > 1
    await pacer.each(calls, (call) => {
      if (call.attempt === null) this.#start(call)
      else moves.push(this.#move(call, call.attempt))
    })
    const requestedAt = clock.now()
    await Promise.allSettled([this.snapshot.open()])
    this.#tickMs = Math.max(MIN_TICK_MS, clock.now() - requestedAt)
    await Promise.all(moves)
    await this.#awaitCallbacks()
  }

  /**
   * Retries a transaction. The previous result is reused if the data it read is unchanged.
   * Otherwise the callback runs again.
   */
  async #move(call: Call, attempt: Attempt): Promise<void> {
    let isCurrent: boolean
    try {
      isCurrent = await attempt.moveTo(this.snapshot)
    } catch (error) {
      return this.#host.recover(call, { type: 'failed', error })
    }
    if (call.isSettled) return
    if (isCurrent) return this.#complete(call, attempt)
    const wait = this.#reservations.recordConflict(call, this.snapshot)
    if (wait === null) this.#start(call)
    else this.#host.hold(call, wait)
  }

  #start(call: Call, earlier?: Writes): void {
    if (call.isSettled) return
    assert(
      call.state === 'running' && !this.#running.has(call),
      'a callback must not run concurrently with itself',
    )
    this.#running.add(call)
    this.#reservations
      .timeRun(call, () => call.run(this.snapshot, earlier))
      .then((outcome) => this.#ran(call, outcome))
      .catch(this.#store.halt)
  }

  #ran(call: Call, outcome: Outcome): void {
    const isSlow = !this.#running.delete(call)
    if (this.#running.size === 0) this.#wake()
    if (isInvalidated(outcome)) return this.#host.recover(call, outcome)
    const attempt = call.attempt as Attempt
    if (!isSlow || !attempt.needsCommit) return this.#complete(call, attempt)
    this.#reservations.noteSlow(attempt)
    this.#host.requeue(call)
  }

  #complete(call: Call, attempt: Attempt): void {
    const conclude = (): void =>
      attempt.rollbackReason ? call.fail(attempt.rollbackReason) : call.conclude()
    if (attempt.needsCommit) this.#ready.add(call)
    else if (attempt.snapshot.isLocal) this.#confirm(call, attempt).catch(this.#store.halt)
    else this.#store.clock.nextTurn().then(conclude).catch(this.#store.halt)
  }

  /**
   * Verifies that a read-only transaction did not read stale data, by repeating its reads on a
   * linearizable snapshot. Transactions that write get this check as part of their commit.
   */
  async #confirm(call: Call, attempt: Attempt): Promise<void> {
    try {
      if (!(await attempt.moveTo(this.#takeConfirmation()))) return this.#host.requeue(call)
    } catch (error) {
      return this.#host.recover(call, { type: 'failed', error })
    }
    this.#complete(call, attempt)
  }

  #takeConfirmation(): Snapshot {
    return (this.#confirmation ??= this.#host.takeSnapshot())
  }

  /**
   * Returns true if the transaction is ready to be added to the batch. If it writes keys that a
   * slow transaction has locked, it is rescheduled instead.
   */
  #takeReady(call: Call): boolean {
    if (!this.#ready.delete(call) || call.isSettled) return false
    const wait = this.#reservations.findWait(call, this.snapshot)
    if (wait !== null) this.#host.hold(call, wait)
    return wait === null
  }

  async #admit(call: Call): Promise<void> {
    const excess = await this.batch.add(call.attempt as Attempt)
    if (excess === null) {
      call.enter('batched')
      this.members.push(call)
    } else if (this.members.length > 0) {
      this.#isFull = true
      this.#host.requeue(call)
    } else if (this.snapshot.isLocal) this.#host.requeue(call)
    else if (!this.#maybeAwaitLimits(call)) call.fail(tooLarge(`it needs ${excess}`))
  }

  /**
   * Schedules a retry of an oversized transaction after refreshing the server's limits, which may
   * have been raised. Returns false if the cached limits are already up to date.
   */
  #maybeAwaitLimits(call: Call): boolean {
    const refreshed = this.#store.limits.refresh(call.ageMs + LIMITS_AGE_MS)
    if (refreshed !== null) this.#host.hold(call, refreshed)
    return refreshed !== null
  }

  /**
   * Waits for the running callbacks to finish. Stops waiting on timeout, or when all remaining
   * callbacks are waiting for something other than a database read.
   */
  async #awaitCallbacks(): Promise<void> {
    if (this.#running.size === 0) return
    const { clock, pacer } = this.#store
    const { fetches } = this.snapshot
    const { promise, resolve } = deferred()
    const stopTicking = this.#countTicks((this.#wake = resolve))
    const awaitIdle = async (): Promise<void> => {
      do await fetches.settled().then(() => clock.nextTurn())
      while ((!fetches.isEmpty || pacer.hasYieldedTasks) && this.#wake === resolve)
    }
    await Promise.race([promise, awaitIdle()])
    this.#wake = () => {}
    stopTicking()
    const hasSlowCallbacks = this.#running.size > 0
    this.#running.clear()
    // Take the validation snapshot before this batch commits. A running callback may be awaiting a
    // transaction that it started in this batch. A later snapshot would treat that transaction's
    // writes as a conflict, and retrying the callback would run the transaction twice.
    if (hasSlowCallbacks && this.snapshot.isLocal)
      await Promise.allSettled([this.#takeConfirmation().open()])
  }

  /**
   * Starts the timeout for unfinished callbacks, and calls `onTimeout` when it expires. Returns a
   * function that cancels the timeout.
   */
  #countTicks(onTimeout: () => void): () => void {
    let used = 0
    const tick = (): void => {
      const waiting = this.#ready.size + this.members.length
      used += Math.max(waiting / (waiting + this.#running.size) / MIN_TICKS, 1 / MAX_TICKS)
      if (used < 1) stop = this.#store.clock.after(this.#tickMs, tick)
      else onTimeout()
    }
    let stop = this.#store.clock.after(this.#tickMs, tick)
    return () => stop()
  }
}
