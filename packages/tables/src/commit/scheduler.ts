/** Takes the calls of a process. Transactions go through one round and one commit at a time. */
import { setImmediate } from 'node:timers/promises'
import { detached } from '@coracle/etcd-client/carrier'
import {
  formatError,
  hasMessage,
  isFull,
  isTransient,
  TablesError,
  tooLarge,
} from '../base/errors.ts'
import { pause, RETRY_MS } from '../base/waiting.ts'
import { Attempt, type Body, type Outcome } from './attempt.ts'
import { Backlog } from './backlog.ts'
import { Call, type Patience } from './call.ts'
import { commitDeletions, onlyDeletes, restoreMarkers } from './full-database.ts'
import { Reservations } from './reservations.ts'
import { type Host, Round } from './round.ts'
import { Session } from './session.ts'
import { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'
import { Turns } from './turns.ts'

const MAX_CALLS = 100_000
const MAX_WIDTH = 1_024
/** How often a call looks whether a reservation has ended, and how long the others get to see a new one. */
const RESERVATION_MS = 20

export class Scheduler implements Host {
  readonly #store: Store
  readonly #session: Session
  readonly #turns: Turns
  readonly #backlog = new Backlog()
  readonly #reservations: Reservations
  /** The calls that have not settled. */
  #calls = 0
  /** How many calls a round takes. It follows what fits into a commit. */
  #width: number
  #isRunning = false
  /** The commit under way, which is given up when none of its members waits any more. */
  #commit: { readonly stop: AbortController; waiting: number } | null = null
  #snapshot: Snapshot

  constructor(store: Store) {
    this.#store = store
    this.#session = new Session(store)
    this.#turns = new Turns(store)
    this.#reservations = new Reservations(store)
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

  maybePark(call: Call, snapshot: Snapshot): boolean {
    if (this.#backlog.maybePark(call)) return true
    if (!this.#reservations.holdsUp(call, snapshot)) return false
    this.#store.tasks.add(this.#putBackLater(call))
    return true
  }

  mayRunAgain(call: Call, snapshot: Snapshot): boolean {
    if (!call.isSlow || call.isSettled) return true
    const lost = call.attempt as Attempt
    this.#backlog.reserve(call, lost)
    if (this.maybePark(call, snapshot)) return false
    if (!call.hasRunReserved) return (call.hasRunReserved = true)
    // The backlog holds back only this process, so the call has probably lost to another.
    call.hasRunReserved = false
    const published = this.#reservations.publish(call, lost)
    this.#store.tasks.add(published.then(() => this.#putBackLater(call)))
    return false
  }

  async #putBackLater(call: Call): Promise<void> {
    await pause(RESERVATION_MS, this.#store.closed)
    this.putBack(call)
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
      this.#commit.stop.abort()
    this.#reservations.release(call)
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
    this.#store.tasks.add(detached(() => this.#runRounds()))
  }

  async #runRounds(): Promise<void> {
    for (;;) {
      // The callers that were just answered may send their next transactions.
      await setImmediate()
      const { isEmpty } = this.#backlog
      if (isEmpty || this.#turns.isUsedUp) this.#turns.end()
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
      const isCommitted = mayCommit && (await this.#commitBatch(round))
      for (const call of members)
        if (isCommitted) call.settle(call.attempt?.outcome as Outcome)
        else this.putBack(call)
    } catch (error) {
      this.#handleFailure(round, error)
    }
    if (round.hasFailed) await pause(RETRY_MS, this.#store.closed)
  }

  /** Resolves with whether the batch was committed. */
  async #commitBatch({ batch, members }: Round): Promise<boolean> {
    try {
      await this.#session.prepare(batch)
      const isContended = batch.latestRead > this.#session.revision
      const isCommitted = await this.#send(members, (signal) => this.#session.commit(batch, signal))
      this.#turns.count(isCommitted, isContended)
      if (!isCommitted) await restoreMarkers(this.#store, batch)
      return isCommitted
    } catch (error) {
      const alone = members.length === 1 ? members[0]?.attempt : null
      if (!isFull(error) || !alone || !onlyDeletes(alone)) throw error
      return await this.#send(members, (signal) => commitDeletions(this.#store, alone, signal))
    }
  }

  async #send(
    members: readonly Call[],
    commit: (signal: AbortSignal) => Promise<boolean>,
  ): Promise<boolean> {
    // A caller that has given up was told that nothing is written.
    if (members.some(({ isSettled }) => isSettled)) return false
    const stop = new AbortController()
    this.#commit = { stop, waiting: members.length }
    for (const call of members) call.isInDoubt = true
    try {
      return await commit(stop.signal)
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
