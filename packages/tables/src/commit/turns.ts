/**
 * Fairness between processes. With plain retries, the process nearest to the leader wins nearly every
 * conflict. So one that keeps losing queues for a lock, and the others, which see the queue in their
 * snapshots, line up behind it. Commits are validated all the same: safety never rests on the lock.
 */
import { type Coordination, coordination, LockLostError } from '@coracle/coordination'
import { TablesLayout } from '@coracle/etcd-protocol'
import { isTransient } from '../base/errors.ts'
import { deferred, Scope } from '../base/waiting.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** A conflict adds 1 to the pressure and a commit takes RELIEF away. At the maximum, a turn is due. */
const MAX_PRESSURE = 2
const RELIEF = 0.25
/** Counted in commits and not in time, so that a process far from the leader gets as much done. */
const COMMITS_PER_TURN = 4
/** No process waits longer for a turn, or keeps one longer. */
const MAX_TURN_MS = 1_000
/** In seconds: for so long, the place of a dead process stays in the queue. */
const TTL = 3
/** A process that shared no rows with the others stays out of the queue for this long. */
const ABSTAIN_MS = 250

interface Turn {
  readonly scope: Scope
  commits: number
  isContended: boolean
}

export class Turns {
  readonly #store: Store
  readonly #lock: Coordination['lock']
  #turn: Turn | null = null
  #pressure = 0
  #abstainUntil = 0

  constructor(store: Store) {
    this.#store = store
    // A release that fails is left to the TTL, which costs the others one wait.
    const options = { prefix: store.layout.locks, ttl: TTL, onError() {} }
    this.#lock = coordination(store.etcd, options).lock
  }

  /** Whether a commit on this snapshot would jump the queue. If so, a turn is due. */
  mustYield(snapshot: Snapshot): boolean {
    if (
      !snapshot.hasTurnQueue ||
      this.#turn !== null ||
      this.#store.clock.now() < this.#abstainUntil
    )
      return false
    this.#pressure = MAX_PRESSURE
    return true
  }

  /** `isContended`: the batch has read what another process wrote since the last commit of this one. */
  count(isCommitted: boolean, isContended: boolean): void {
    if (this.#turn === null) {
      this.#pressure = Math.max(0, this.#pressure + (isCommitted ? -RELIEF : 1))
    } else {
      this.#turn.commits++
      this.#turn.isContended ||= isContended || !isCommitted
    }
  }

  get isUsedUp(): boolean {
    return this.#turn !== null && this.#turn.commits >= COMMITS_PER_TURN
  }

  /** Waits for a turn if one is due, but not for long. Never rejects. */
  async maybeTake(): Promise<void> {
    if (this.#pressure < MAX_PRESSURE) return
    this.#pressure = 0
    if (this.#turn !== null) return
    const granted = deferred()
    using waiting = new Scope(this.#store.closed)
    const held = this.#lock(TablesLayout.TURN_LOCK, { signal: waiting.signal }, async () => {
      if (waiting.signal.aborted) return
      using scope = new Scope(this.#store.closed)
      const turn = (this.#turn = { scope, commits: 0, isContended: false })
      granted.resolve()
      await this.#store.clock.sleep(MAX_TURN_MS, scope.signal)
      if (this.#turn === turn) this.end()
    }).catch((error: unknown) => {
      if (!waiting.signal.aborted && !isTransient(error) && !(error instanceof LockLostError))
        this.#store.report('transactions go on without taking turns', error)
    })
    this.#store.tasks.add(held)
    await Promise.race([
      granted.promise,
      held,
      this.#store.clock.sleep(MAX_TURN_MS, waiting.signal),
    ])
    if (this.#turn === null) this.#abstainUntil = this.#store.clock.now() + TTL * 1_000
  }

  end(): void {
    if (this.#turn === null) return
    this.#abstainUntil = this.#turn.isContended ? 0 : this.#store.clock.now() + ABSTAIN_MS
    this.#turn.scope.abort()
    this.#turn = null
  }
}
