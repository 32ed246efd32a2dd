/** Runs waiting transactions on one snapshot, and gathers those that can commit together. */
import { setImmediate } from 'node:timers/promises'
import { isTransient, tooLarge } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import { Attempt, type Outcome, type Writes } from './attempt.ts'
import { Batch } from './batch.ts'
import type { Call } from './call.ts'
import { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** What a round asks of its scheduler. */
export interface Host {
  /** The call needs another round. */
  putBack(call: Call): void
  /** Whether the call must wait for another one; if so, the host has taken it back. */
  maybePark(call: Call, snapshot: Snapshot): boolean
  /** What the call has read is out of date. Whether it may run again now; if not, the host has taken it back. */
  mayRunAgain(call: Call, snapshot: Snapshot): boolean
}

/** For so long, a round waits for bodies that keep reading. It never waits for one that does not. */
const PATIENCE_MS = 20

/**
 * All bodies first run at the same time, so that their reads share requests. Then they join the batch
 * one by one. One that has read what an earlier one writes runs again, on top of those writes.
 */
export class Round {
  readonly snapshot: Snapshot
  readonly batch: Batch
  /** The calls in the batch. */
  readonly members: Call[] = []
  /** Whether a call was left out for lack of room. */
  isFull = false
  hasFailed = false
  readonly #host: Host
  /** The calls whose bodies the round is waiting for. */
  readonly #running = new Set<Call>()
  #wake = (): void => {}

  constructor(store: Store, host: Host) {
    this.#host = host
    this.snapshot = new Snapshot(store)
    this.batch = new Batch(store, this.snapshot)
  }

  /** Afterwards each call is settled, a member, back with the host, or will be when its body ends. */
  async gather(calls: readonly Call[]): Promise<void> {
    const ready = new Set<Call>()
    const moves: Promise<void>[] = []
    for (const call of calls)
      if (call.attempt === null) this.#start(call, ready)
      else moves.push(this.#move(call, call.attempt, ready))
    await Promise.allSettled([this.snapshot.open(), ...moves])
    await this.#awaitBodies(PATIENCE_MS)
    const deadline = performance.now() + PATIENCE_MS
    for (const call of calls) {
      if (!ready.delete(call) || call.isSettled || this.#host.maybePark(call, this.snapshot))
        continue
      if (this.isFull) this.#host.putBack(call)
      else if (this.batch.agreesWith(call.attempt as Attempt)) this.#admit(call)
      else if (call.isSlow || performance.now() > deadline) this.#host.putBack(call)
      else {
        this.#start(call, ready, new Map(this.batch.writes))
        await this.#awaitBodies(PATIENCE_MS)
        if (ready.has(call) && !this.#host.maybePark(call, this.snapshot)) this.#admit(call)
      }
    }
  }

  async #move(call: Call, attempt: Attempt, ready: Set<Call>): Promise<void> {
    try {
      if (await attempt.moveTo(this.snapshot)) {
        if (!this.#maybeConclude(call, attempt)) ready.add(call)
      } else if (this.#host.mayRunAgain(call, this.snapshot)) this.#start(call, ready)
    } catch (error) {
      this.#fail(call, error)
    }
  }

  #start(call: Call, ready: Set<Call>, earlier?: Writes): void {
    if (call.isSettled) return
    const attempt = new Attempt(this.snapshot, earlier)
    this.#running.add(call)
    const ran = (outcome: Outcome): void => {
      call.isSlow = !this.#running.delete(call)
      if (this.#running.size === 0) this.#wake()
      call.attempt = outcome.type === 'failed' ? null : attempt
      if (outcome.type === 'failed') this.#fail(call, outcome.error)
      else if (this.#maybeConclude(call, attempt)) return
      else if (call.isSlow) this.#host.putBack(call)
      else ready.add(call)
    }
    attempt.run(call.body).then(ran, (error: unknown) => call.reject(error))
  }

  /** An attempt that writes nothing and has seen only the snapshot took place at its revision. */
  #maybeConclude(call: Call, { writes, earlier, outcome }: Attempt): boolean {
    if (writes.size > 0 || earlier.size > 0) return false
    call.settle(outcome as Outcome)
    return true
  }

  #admit(call: Call): void {
    if (call.isSettled) return
    const excess = this.batch.add(call.attempt as Attempt)
    if (excess === null) this.members.push(call)
    else if (this.members.length === 0) call.reject(tooLarge(`it needs ${excess}`))
    else {
      this.isFull = true
      this.#host.putBack(call)
    }
  }

  #fail(call: Call, error: unknown): void {
    if (!isTransient(error)) return call.reject(error)
    this.hasFailed = true
    call.lastFailure = error
    this.#host.putBack(call)
  }

  /** Waits until the bodies have ended, wait for something else than reads, or the time is up. */
  async #awaitBodies(ms: number): Promise<void> {
    if (this.#running.size === 0) return
    const { promise, resolve } = deferred()
    const timer = setTimeout((this.#wake = resolve), ms)
    const awaitLull = async (): Promise<void> => {
      const { fetches } = this.snapshot
      do await fetches.settled().then(() => setImmediate())
      while (!fetches.isEmpty && this.#running.size > 0)
    }
    await Promise.race([promise, awaitLull()])
    clearTimeout(timer)
    this.#running.clear()
  }
}
