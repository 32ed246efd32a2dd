import type { Peer, Position } from '@coracle/raft-core'
import type { Settings } from '../options.ts'
import { describePeer } from '../protocol/describe.ts'

/**
 * Time after which `waiting` events are logged at `warn` level instead of `info`, in election
 * timeouts.
 */
const NORMAL_TIMEOUTS = 4
const REPEAT_MS = 30_000

/**
 * Logs why a member is waiting. The message is repeated every 30 seconds, or immediately if the
 * reason or log level changes.
 */
export class WaitingLog {
  readonly #self: Peer
  readonly #settings: Settings
  readonly #sinceMs: number
  #last = { level: '', awaited: '', atMs: 0 }

  constructor(self: Peer, settings: Settings) {
    this.#self = self
    this.#settings = settings
    this.#sinceMs = settings.environment.now()
  }

  /** Retry delay, which grows from one tick to one election timeout. */
  get backoffMs(): number {
    const { environment, electionMs, node } = this.#settings
    return Math.min(electionMs, node.tickMs + (environment.now() - this.#sinceMs) / 4)
  }

  report(awaited: string, end?: Position): void {
    const { environment, electionMs, log } = this.#settings
    const atMs = environment.now()
    const level = atMs - this.#sinceMs < NORMAL_TIMEOUTS * electionMs ? 'info' : 'warn'
    const last = this.#last
    if (level === last.level && awaited === last.awaited && atMs - last.atMs < REPEAT_MS) return
    this.#last = { level, awaited, atMs }
    log({
      level,
      type: 'waiting',
      message: `${describePeer(this.#self)} is waiting for ${awaited}`,
      fields: { ...this.#self, ...(end && { lastTerm: end.term, lastIndex: end.index }) },
    })
  }
}
