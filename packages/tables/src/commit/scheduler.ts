/** Takes the calls of a process. Transactions go through one round and one commit at a time. */
import { setImmediate } from 'node:timers/promises'
import { formatError, hasMessage, isTransient, TablesError } from '../base/errors.ts'
import { pause, RETRY_MS, Scope } from '../base/waiting.ts'
import { Attempt, type Body, type Outcome } from './attempt.ts'
import { Backlog } from './backlog.ts'
import { Call, type Patience } from './call.ts'
import { type Host, Round, tooLarge } from './round.ts'
import { Session } from './session.ts'
import { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'
import { Turns } from './turns.ts'

const MAX_CALLS = 100_000
const MAX_WIDTH = 1_024

export class Scheduler implements Host {
  readonly #store: Store
  readonly #session: Session
  readonly #turns: Turns
  readonly #backlog = new Backlog()
  /** Slow calls that have lost to another process. A turn lasts until they have ended. */
  readonly #starving = new Set<Call>()
  /** The calls that have not settled. */
  #calls = 0
  /** How many calls a round takes. It follows what fits into a commit. */
  #width: number
  #isRunning = false
  /** The commit under way, which is given up when none of its members waits any more. */
  #commit: { readonly scope: Scope; waiting: number } | null = null
  #snapshot: Snapshot

  constructor(store: Store) {
    this.#store = store
    this.#session = new Session(store)
    this.#turns = new Turns(store)
    this.#width = store.maxTxnOps
    this.#snapshot = new Snapshot(store)
  }

  /** The body runs once `after` has resolved; the time counts from now. */
  transact(body: Body, patience: Patience, after?: Promise<unknown>): Promise<unknown> {
    const call = this.#accept(body, patience)
    const enqueue = (): void => {
      this.#backlog.add(call)
      this.#wake()
    }
    if (after === undefined) enqueue()
    else after.then(enqueue, (error: unknown) => call.reject(error))
    return call.promise
  }

  /** Runs a body that writes nothing, beside the rounds. */
  read(body: Body, patience: Patience, after?: Promise<unknown>): Promise<unknown> {
    const call = this.#accept(body, patience)
    this.#read(call, after).catch((error: unknown) => call.reject(error))
    return call.promise
  }

  /** A snapshot that includes all that is committed now. Calls that arrive together share it. */
  takeSnapshot(): Snapshot {
    if (this.#snapshot.hasBegun) this.#snapshot = new Snapshot(this.#store)
    return this.#snapshot
  }

  /** Call this when all calls have settled. */
  close(): Promise<void> {
    return this.#session.close()
  }

  putBack(call: Call): void {
    this.#backlog.putBack(call)
    this.#wake()
  }

  maybePark(call: Call): boolean {
    return this.#backlog.maybePark(call)
  }

  mayRunAgain(call: Call): boolean {
    if (!call.isSlow || call.isSettled) return true
    this.#backlog.reserve(call, call.attempt as Attempt)
    if (this.#backlog.maybePark(call)) return false
    if (!call.hasRunReserved) return (call.hasRunReserved = true)
    // A reservation holds back only this process, so the call has lost to another.
    this.#starving.add(call)
    this.#turns.demand()
    call.attempt = null
    this.putBack(call)
    return false
  }

  #accept(body: Body, patience: Patience): Call {
    patience.signal?.throwIfAborted()
    if (this.#calls === MAX_CALLS)
      throw new TablesError('BUSY', `${MAX_CALLS} calls are waiting already; nothing was written`)
    this.#calls++
    return new Call(body, patience, this.#forget)
  }

  readonly #forget = (call: Call): void => {
    if (call.isInDoubt && this.#commit !== null && --this.#commit.waiting === 0)
      this.#commit.scope.abort()
    this.#starving.delete(call)
    if (this.#backlog.release(call)) this.#wake()
    this.#calls--
  }

  async #read(call: Call, after: Promise<unknown> | undefined): Promise<void> {
    if (after !== undefined) await after
    while (!call.isSettled) {
      const outcome = await new Attempt(this.takeSnapshot()).run(call.body)
      if (outcome.type !== 'failed' || !isTransient(outcome.error)) return call.settle(outcome)
      call.lastFailure = outcome.error
      await pause(RETRY_MS, this.#store.closed)
    }
  }

  #wake(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    this.#store.tasks.add(this.#runRounds())
  }

  async #runRounds(): Promise<void> {
    for (;;) {
      // The callers that were just answered may send their next transactions.
      await setImmediate()
      const { isEmpty } = this.#backlog
      if ((isEmpty || this.#turns.isUsedUp) && this.#starving.size === 0) this.#turns.end()
      if (isEmpty) break
      await this.#turns.maybeTake()
      const calls = this.#backlog.take(this.#width)
      if (calls.length > 0) await this.#runRound(calls)
    }
    this.#isRunning = false
  }

  async #runRound(calls: readonly Call[]): Promise<void> {
    const round = new Round(this.#store, this)
    await round.gather(calls)
    const { members, snapshot } = round
    if (round.isFull) this.#width = members.length + 1
    else if (calls.length === this.#width)
      this.#width = Math.min(Math.ceil(this.#width * 1.25), MAX_WIDTH)
    try {
      const mayCommit = members.length > 0 && !this.#turns.mustYield(snapshot)
      const isCommitted = mayCommit && (await this.#send(round))
      for (const call of members)
        if (isCommitted) call.settle(call.attempt?.outcome as Outcome)
        else this.putBack(call)
    } catch (error) {
      this.#handleFailure(round, error)
    }
    if (round.hasFailed) await pause(RETRY_MS, this.#store.closed)
  }

  /** Resolves with whether the batch was committed. */
  async #send({ batch, members }: Round): Promise<boolean> {
    await this.#session.prepare(batch)
    // A caller that has given up was told that nothing is written.
    if (members.some(({ isSettled }) => isSettled)) return false
    using scope = new Scope()
    this.#commit = { scope, waiting: members.length }
    for (const call of members) call.isInDoubt = true
    try {
      const isContended = batch.latestRead > this.#session.revision
      const isCommitted = await this.#session.commit(batch, scope.signal)
      this.#turns.count(isCommitted, isContended)
      return isCommitted
    } finally {
      this.#commit = null
      for (const call of members) call.isInDoubt = false
    }
  }

  #handleFailure(round: Round, error: unknown): void {
    const { members } = round
    if (error instanceof TablesError) for (const call of members) call.reject(error)
    else if (isTransient(error) || members.length > 1) {
      // A refusal may be the fault of one member. Narrower rounds single it out.
      if (isTransient(error)) round.hasFailed = true
      else this.#width = Math.ceil(members.length / 2)
      for (const call of members) {
        call.lastFailure = error
        this.putBack(call)
      }
    } else {
      const isTooLarge = hasMessage(error, /too many operations|too large|larger than max/)
      members[0]?.reject(isTooLarge ? tooLarge(formatError(error), error) : error)
    }
  }
}
