/** A commit round: runs queued transactions on a shared snapshot and builds a batch from them. */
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

/** Scheduler callbacks for calls that do not join the batch. */
export interface Host {
  /** Returns a linearizable snapshot. */
  takeSnapshot(): Snapshot
  /** Queues the call for a later round. */
  requeue(call: Call): void
  /** Requeues the call once the promise resolves. */
  hold(call: Call, until: Promise<unknown>): void
  /** Handles a failed or postponed attempt. */
  recover(call: Call, outcome: Invalidated): void
}

/**
 * Minimum interval of the timer that limits how long a commit round waits for callbacks. The
 * interval is also at least one round trip. Counting ticks instead of elapsed time keeps event-loop
 * lag from making callbacks look slow.
 */
const MIN_TICK_MS = 5
/**
 * Minimum and maximum number of timer ticks to wait for callbacks. The wait is shorter when more
 * transactions are ready to commit.
 */
const MIN_TICKS = 4
const MAX_TICKS = 24
/**
 * Time limit for re-running conflicting callbacks, as a multiple of the time their first runs took.
 * With a fixed limit, most of the time would go to discarded first runs when many transactions
 * write one row.
 */
const RERUNS_FACTOR = 2
const MIN_RERUNS_MS = 20
const LIMITS_AGE_MS = 1_000

/**
 * Runs all callbacks concurrently so that their reads are batched, then adds them to the commit
 * batch in order. A callback that conflicts with an earlier write in the batch is re-run on top of
 * that write.
 *
 * A callback that outlasts the round's wait is marked as slow and commits in a later round.
 */
export class Round {
  readonly snapshot: Snapshot
  readonly batch: Batch
  /** The calls in the batch. */
  readonly members: Call[] = []
  readonly #store: Store
  readonly #host: Host
  readonly #reservations: Reservations
  /** Calls whose callbacks the round is waiting for. */
  readonly #running = new Set<Call>()
  /** Calls with a completed attempt that is valid for this snapshot. */
  readonly #ready = new Set<Call>()
  /** A linearizable snapshot for validating read-only attempts that ran on a local snapshot. */
  #confirmation: Snapshot | null = null
  #isFull = false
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
   * Runs the calls and builds the commit batch. Calls that do not join the batch are either settled
   * or returned to the scheduler.
   */
  async gather(calls: readonly Call[]): Promise<void> {
    const { clock } = this.#store
    const began = clock.now()
    await this.#runAll(calls)
    const deadline = clock.now() + Math.max(MIN_RERUNS_MS, RERUNS_FACTOR * (clock.now() - began))
    for (const call of calls) {
      if (!this.#takeReady(call)) continue
      const attempt = call.attempt as Attempt
      if (this.#isFull) this.#host.requeue(call)
      else if (this.batch.agreesWith(attempt)) await this.#admit(call)
      else if (this.#reservations.isSlow(attempt) || clock.now() > deadline)
        this.#host.requeue(call)
      else {
        this.#start(call, new Map(this.batch.writes))
        await this.#awaitCallbacks()
        if (this.#takeReady(call)) await this.#admit(call)
      }
    }
    assert(this.#ready.size + this.#running.size === 0, 'a round must dispatch every call')
    // Yield to the event loop before committing, to detect writes from code that the callback did
    // not await.
    if (this.members.length > 0) await clock.nextTurn()
  }

  async #runAll(calls: readonly Call[]): Promise<void> {
    const { clock, pacer } = this.#store
    const moves: Promise<void>[] = []
    await pacer.each(calls, (call) => {
      if (call.attempt === null) this.#start(call)
      else moves.push(this.#move(call, call.attempt))
    })
    const askedAt = clock.now()
    await Promise.allSettled([this.snapshot.open()])
    this.#tickMs = Math.max(MIN_TICK_MS, clock.now() - askedAt)
    await Promise.all(moves)
    await this.#awaitCallbacks()
  }

  /**
   * Reuses an earlier round's attempt if its reads are still valid. Otherwise re-runs the callback.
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
    call
      .run(this.snapshot, earlier)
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
    const conclude = (): void => (attempt.refusal ? call.fail(attempt.refusal) : call.conclude())
    if (attempt.needsCommit) this.#ready.add(call)
    else if (attempt.snapshot.isLocal) this.#confirm(call, attempt).catch(this.#store.halt)
    else this.#store.clock.nextTurn().then(conclude).catch(this.#store.halt)
  }

  /**
   * Checks a read-only transaction's reads against a linearizable snapshot. The local snapshot may
   * have been stale, and there is no commit to detect that.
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
   * Returns true if the call can join the batch. A call blocked by a reservation is returned to the
   * scheduler.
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

  /** Refreshes the server limits and retries before rejecting a call as too large. */
  #maybeAwaitLimits(call: Call): boolean {
    const refreshed = this.#store.limits.refresh(call.ageMs + LIMITS_AGE_MS)
    if (refreshed !== null) this.#host.hold(call, refreshed)
    return refreshed !== null
  }

  /**
   * Waits until the callbacks finish, block on something other than a read, or exhaust the tick
   * budget.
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
    // Take the validation snapshot now. A slow callback may be awaiting a separate transaction that
    // changes rows the callback read. A later snapshot would show a conflict, and retrying the
    // callback would run that transaction twice.
    if (hasSlowCallbacks && this.snapshot.isLocal)
      await Promise.allSettled([this.#takeConfirmation().open()])
  }

  /** Calls `onLast` when the tick budget is exhausted. Returns a cancel function. */
  #countTicks(onLast: () => void): () => void {
    let used = 0
    const tick = (): void => {
      const waiting = this.#ready.size + this.members.length
      used += Math.max(waiting / (waiting + this.#running.size) / MIN_TICKS, 1 / MAX_TICKS)
      if (used < 1) stop = this.#store.clock.after(this.#tickMs, tick)
      else onLast()
    }
    let stop = this.#store.clock.after(this.#tickMs, tick)
    return () => stop()
  }
}
