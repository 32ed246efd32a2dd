import type { Environment as ClientEnvironment } from '@coracle/etcd-client/internal'
import type { Environment } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'

interface Timer {
  readonly intervalMs: number
  readonly beat: () => void
  dueAt: number
  stop: () => void
}

/** A running clock that can also be advanced manually. */
export class AdjustableClock implements Environment {
  /** Generates lease IDs, if the base environment does. A simulation needs reproducible IDs. */
  readonly randomBytes?: NonNullable<ClientEnvironment['randomBytes']>
  readonly #base: Environment
  readonly #timers = new Set<Timer>()
  #aheadMs = 0

  constructor(base: Environment & Pick<ClientEnvironment, 'randomBytes'>) {
    this.#base = base
    if (base.randomBytes) this.randomBytes = base.randomBytes
  }

  now(): number {
    return this.#base.now() + this.#aheadMs
  }

  random(): number {
    return this.#base.random()
  }

  schedule(turn: () => void): void {
    this.#base.schedule(turn)
  }

  every(intervalMs: number, beat: () => void): () => void {
    const timer: Timer = { intervalMs, beat, dueAt: 0, stop() {} }
    this.#timers.add(timer)
    this.#arm(timer, intervalMs)
    return () => {
      timer.stop()
      this.#timers.delete(timer)
    }
  }

  /** Advances the clock. Each overdue timer fires once, as it would after a process pause. */
  advance(ms: number): void {
    this.#aheadMs += ms
    for (const timer of [...this.#timers].sort((a, b) => a.dueAt - b.dueAt)) {
      if (!this.#timers.has(timer)) continue
      const remainingMs = timer.dueAt - this.now()
      if (remainingMs > 0) this.#arm(timer, remainingMs)
      else this.#fire(timer)
    }
  }

  #arm(timer: Timer, delayMs: number): void {
    timer.stop()
    timer.dueAt = this.now() + delayMs
    timer.stop = runAfter(this.#base, delayMs, () => this.#fire(timer))
  }

  #fire(timer: Timer): void {
    this.#arm(timer, timer.intervalMs)
    timer.beat()
  }
}
