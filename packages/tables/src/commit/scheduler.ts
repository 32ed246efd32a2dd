/**
 * Schedules transactions and queries. Transactions are committed in batches, one batch at a time.
 */
import { detached, onAbort } from '@coracle/etcd-client/internal'
import { InvariantError } from '../base/assert.ts'
import { CallSite } from '../base/call-site.ts'
import { busy, formatError, isTooLarge, isTransient, tooLarge } from '../base/errors.ts'
import { RETRY_MS } from '../base/waiting.ts'
import { AdmissionControl } from './admission.ts'
import { type AttemptCallback, isInvalidated, type Invalidated } from './attempt.ts'
import { Backlog } from './backlog.ts'
import { Call, type Deadline, type Completion } from './call.ts'
import { Committer } from './committer.ts'
import { BlockedCalls } from './blocked-calls.ts'
import { Reservations } from './reservations.ts'
import { type Host, Round } from './round.ts'
import { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'
import { ContentionLock } from './contention-lock.ts'

const MAX_CALLS = 100_000
const MAX_BATCH_SIZE = 1_024
const TOO_LATE = 'more transactions are waiting than this process can commit within timeoutMs'

export interface CallOptions extends Deadline {
  /** Delays the callback until this promise resolves. The delay counts towards the timeout. */
  readonly after?: Promise<unknown> | null
  /**
   * Bypasses admission control. Used when completing a job, so that finished work is not lost under
   * overload.
   */
  readonly isAdmitted?: boolean
  /** The user's call site. Defaults to the current stack. */
  readonly site?: CallSite | undefined
  /** Whether a query reads from a local, possibly stale snapshot. */
  readonly isLocal?: boolean
}

export class Scheduler implements Host {
  readonly #store: Store
  readonly #backlog = new Backlog()
  readonly #blocked: BlockedCalls
  readonly #admission: AdmissionControl
  readonly #reservations: Reservations
  readonly #contentionLock: ContentionLock
  readonly #committer: Committer
  readonly #transactions = new Set<Call>()
  readonly #queries = new Set<Call>()
  /**
   * The maximum number of transactions per batch. It adapts to the number that fit in one commit
   * request.
   */
  #batchSize: number
  #isRunning = false
  /** Whether a request failed with a transient error during the current batch. */
  #hasFailed = false
  /**
   * The latest local and linearizable snapshots, keyed by `isLocal`. Weak references allow their
   * row caches to be garbage-collected.
   */
  readonly #snapshots = new Map<boolean, WeakRef<Snapshot>>()
  /**
   * Resolves to a snapshot once the embedded member has caught up with the leader. Concurrent
   * queries share this promise.
   */
  #catchingUp: Promise<Snapshot> | null = null

  constructor(store: Store) {
    this.#store = store
    this.#blocked = new BlockedCalls(store.halt)
    this.#admission = new AdmissionControl(store.clock)
    this.#reservations = new Reservations(store)
    this.#contentionLock = new ContentionLock(store)
    this.#committer = new Committer(store, this.#contentionLock)
    this.#batchSize = Math.min(store.maxTxnOps, MAX_BATCH_SIZE)
    onAbort(store.closed, () => {
      for (const call of [...this.#transactions, ...this.#queries]) call.fail(store.closed.reason)
    })
  }

  /** Queues a transaction. Throws BUSY if it is unlikely to finish before its timeout. */
  transact(body: AttemptCallback, options: CallOptions): Promise<unknown> {
    const { timeoutMs, after, isAdmitted = false } = options
    const budget = { timeoutMs, remainingMs: timeoutMs, isAdmitted }
    if (!this.#admission.admits(this.#transactions.size + 1, budget)) throw busy(TOO_LATE)
    const call = this.#accept(this.#transactions, body, options)
    const enqueue = (): void => {
      if (call.enter('queued')) this.#backlog.add(call)
      this.#wake()
    }
    if (after) this.#holdThen(call, after, enqueue)
    else enqueue()
    return call.promise
  }

  /** Runs a read-only query. Queries do not wait in the transaction queue. */
  read(body: AttemptCallback, options: CallOptions): Promise<unknown> {
    const call = this.#accept(this.#queries, body, options)
    const query = (): void => this.#query(call, options.isLocal ?? false)
    if (options.after) this.#holdThen(call, options.after, query)
    else query()
    return call.promise
  }

  /**
   * Returns a snapshot, which is linearizable unless `isLocal` is set. The previous snapshot is
   * reused if nothing has been read from it yet.
   */
  takeSnapshot(isLocal = false): Snapshot {
    const shared = this.#snapshots.get(isLocal)?.deref()
    if (shared?.hasBegun === false) return shared
    const snapshot = new Snapshot(this.#store, { isLocal })
    this.#snapshots.set(isLocal, new WeakRef(snapshot))
    return snapshot
  }

  /** Closes the commit session. All pending calls must have completed first. */
  close(): Promise<void> {
    return this.#committer.close()
  }

  requeue(call: Call, cause?: unknown): void {
    if (call.enter('queued', cause)) this.#backlog.requeue(call)
    this.#wake()
  }

  hold(call: Call, until: Promise<unknown>): void {
    this.#holdThen(call, until, () => this.requeue(call))
  }

  recover(call: Call, outcome: Invalidated): void {
    if (outcome.type === 'postponed') {
      // Release the call's advisory lock to avoid a deadlock. The operation that the call is
      // waiting for may need to write the locked keys.
      this.#reservations.release(call, { isServed: false })
      this.#holdThen(call, outcome.until, () => this.requeue(call), outcome.cause)
    } else if (isTransient(outcome.error)) {
      this.#hasFailed = true
      this.requeue(call, outcome.error)
    } else call.fail(outcome.error)
  }

  #accept(calls: Set<Call>, body: AttemptCallback, options: CallOptions): Call {
    const store = this.#store
    const { signal, timeoutMs, isAdmitted = false } = options
    signal?.throwIfAborted()
    store.closed.throwIfAborted()
    if (this.#transactions.size + this.#queries.size >= MAX_CALLS)
      throw busy(`${MAX_CALLS} calls are already waiting`)
    const site = options.site ?? new CallSite()
    const call = new Call(body, {
      store,
      signal,
      timeoutMs,
      isAdmitted,
      site,
      onSettled: this.#forget,
    })
    calls.add(call)
    return call
  }

  readonly #forget = (call: Call, completion: Completion): void => {
    this.#blocked.delete(call)
    if (this.#queries.delete(call)) return
    this.#transactions.delete(call)
    this.#committer.forget(call)
    this.#reservations.release(call, { isServed: completion === 'served' })
    if (completion === 'served') this.#admission.noteServed()
    if (completion === 'aborted') this.#backlog.noteAbort()
  }

  #holdThen(call: Call, until: Promise<unknown>, resume: () => void, cause?: unknown): void {
    call.enter('held', cause)
    this.#blocked.add(call, until, resume)
  }

  #query(call: Call, isLocal: boolean): void {
    if (!call.enter('running')) return
    const { clock, closed, halt } = this.#store
    const again = (): void => this.#query(call, isLocal)
    const run = async (): Promise<void> => {
      const snapshot = this.#takeForQuery(isLocal)
      const ready = snapshot instanceof Promise ? await snapshot : snapshot
      if (call.isSettled) return
      const outcome = await call.run(ready)
      if (!isInvalidated(outcome)) call.conclude()
      else if (outcome.type === 'postponed')
        this.#holdThen(call, outcome.until, again, outcome.cause)
      else if (!isTransient(outcome.error)) call.fail(outcome.error)
      else this.#holdThen(call, clock.sleep(RETRY_MS, closed), again, outcome.error)
    }
    run().catch(halt)
  }

  /**
   * Returns a snapshot for a query. With an embedded member, first waits for the member to catch up
   * with the leader, so that the query can read synchronously.
   */
  #takeForQuery(isLocal: boolean): Snapshot | Promise<Snapshot> {
    const store = this.#store
    const { directReader, link } = store
    if (!directReader.isOpen || link.failure !== undefined) return this.takeSnapshot(isLocal)
    if (isLocal || directReader.findRevision(Infinity) !== null)
      return new Snapshot(store, { isLocal })
    // Concurrent queries share one snapshot, so the leader is contacted only once.
    return (this.#catchingUp ??= Promise.resolve().then(async () => {
      this.#catchingUp = null
      const latest = await directReader.catchUp()
      return latest === null ? this.takeSnapshot() : new Snapshot(store, { latest })
    }))
  }

  #wake(): void {
    if (this.#isRunning || this.#backlog.isEmpty) return
    this.#isRunning = true
    this.#store.tasks.add(detached(() => this.#runRounds().catch(this.#store.halt)))
  }

  async #runRounds(): Promise<void> {
    const { clock, closed } = this.#store
    for (;;) {
      // Yield to the event loop, so that callers whose transactions just committed can join the
      // next batch.
      await clock.nextTurn()
      const { isEmpty } = this.#backlog
      if (isEmpty || this.#contentionLock.isUsedUp) this.#contentionLock.end()
      if (isEmpty) break
      await Promise.all([this.#store.limits.keepFresh(), this.#contentionLock.maybeAcquire()])
      const calls = this.#takeCalls()
      this.#hasFailed = false
      if (calls.length > 0) await this.#runRound(calls)
      if (!this.#hasFailed) continue
      this.#admission.forget()
      await clock.sleep(RETRY_MS, closed)
    }
    this.#admission.forget()
    this.#isRunning = false
  }

  /**
   * Dequeues the transactions for the next batch. Transactions at the head or tail of the queue are
   * rejected with BUSY if they would miss their deadlines.
   */
  #takeCalls(): Call[] {
    const keep = (call: Call, isInTime: boolean): boolean => {
      if (!isInTime) call.fail(busy(TOO_LATE))
      return !call.isSettled
    }
    const batchSize = this.#batchSize
    const calls = this.#backlog.take(
      batchSize,
      (call) => keep(call, this.#admission.admits(batchSize, call)) && call.enter('running'),
    )
    if (this.#backlog.isEmpty) this.#admission.forget()
    else this.#admission.noteSaturated()
    this.#backlog.trim((call) => keep(call, this.#admission.keeps(this.#transactions.size, call)))
    return calls
  }

  async #runRound(calls: readonly Call[]): Promise<void> {
    const isLocal = this.#mayBeginLocally(calls)
    const snapshot = new Snapshot(this.#store, { isLocal, isForCommit: true })
    const round = new Round(this.#store, this, this.#reservations, snapshot)
    // The lock is held only briefly, so its commits must include the conflicting transactions.
    await round.gather(calls, { mayIsolate: !this.#contentionLock.isHeld })
    const { batch, members } = round
    if (round.isFull) this.#batchSize = members.length + 1
    else if (calls.length === this.#batchSize)
      this.#batchSize = Math.min(Math.ceil(this.#batchSize * 1.25), MAX_BATCH_SIZE)
    try {
      if (members.length > 0 && (round.isIsolated || !this.#contentionLock.mustYield(snapshot)))
        await this.#committer.commit(batch, members)
      for (const call of members) this.requeue(call)
    } catch (error) {
      this.#handleFailure(members, error)
    }
  }

  /**
   * Whether the transactions may run on a local snapshot, which can be stale. This is safe because
   * stale reads make the commit fail. Retries always use a linearizable snapshot. During an outage,
   * all transactions use a linearizable snapshot, so that they block on the read instead of sending
   * a commit whose outcome would be unknown.
   */
  #mayBeginLocally(calls: readonly Call[]): boolean {
    const { directReader, link } = this.#store
    const areNew = calls.every(({ attempt }) => attempt === null)
    return areNew && directReader.isOpen && link.failure === undefined
  }

  #handleFailure(members: readonly Call[], error: unknown): void {
    if (error instanceof InvariantError) throw error
    if (isTransient(error)) this.#hasFailed = true
    // A single call may have caused the error. Halve the batch size to isolate that call.
    else if (members.length > 1) this.#batchSize = Math.ceil(members.length / 2)
    else members[0]?.fail(isTooLarge(error) ? tooLarge(formatError(error), error) : error)
    for (const call of members) this.requeue(call, error)
  }
}
