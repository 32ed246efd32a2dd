import type { NodeOptions } from '../../options.ts'
import type { Warn } from '../../warnings/warnings.ts'
import type { StateReader } from './state-reader.ts'

/** A snapshot is reported if the state machine produces no data for this many election timeouts. */
const STALL_TIMEOUTS = 30
/**
 * Limits how often the timeout for a stalled snapshot doubles. By default, it reaches about an
 * hour.
 */
const MAX_DOUBLINGS = 7

type Options = Pick<NodeOptions, 'electionTicks' | 'tickMs'>

/** Reports snapshots that fail or stall, until one succeeds. */
export class SnapshotMonitor {
  /** Why the node cannot take snapshots, or null. */
  failure: string | null = null
  readonly #options: Options
  readonly #warn: Warn
  #abandoned = 0

  constructor(options: Options, warn: Warn) {
    this.#options = options
    this.#warn = warn
  }

  /**
   * Abandons a stalled snapshot only if it blocks other work, and waits twice as long the next time,
   * because an engine may work for a long time before its first chunk.
   */
  tick(reader: StateReader, isBlocking: () => boolean): void {
    const { electionTicks, tickMs } = this.#options
    const ticks = reader.tick()
    const stallTicks = STALL_TIMEOUTS * electionTicks
    if (ticks < stallTicks) return
    const stalled = `the state machine has produced no snapshot data for ${ticks * tickMs} ms`
    if (ticks === stallTicks) this.noteFailure(stalled, 'The node keeps waiting')
    const limit = stallTicks * 2 ** Math.min(this.#abandoned + 1, MAX_DOUBLINGS)
    if (ticks >= limit && isBlocking() && reader.abandon(new Error(stalled))) this.#abandoned += 1
  }

  noteFailure(reason: string, reaction: string): void {
    this.failure = reason
    this.#warn(
      `${reason}. ${reaction}. Until a snapshot succeeds, the log may grow, backups fail, ` +
        'and followers may be unable to catch up while this node leads',
      'SNAPSHOT_FAILED',
    )
  }

  noteSuccess(): void {
    this.failure = null
  }
}
