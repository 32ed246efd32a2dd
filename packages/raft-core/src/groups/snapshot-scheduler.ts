import type { OpenSnapshot } from '../contracts/transport.ts'
import { type Environment, runAfter } from '../environment.ts'
import { RaftError } from '../errors.ts'
import { AbortScope, unlessAborted } from '../waiting.ts'

/** How long a transfer may continue while others are waiting. */
const SLICE_MS = 5_000

/** Starts a transfer on the underlying transport. */
type Send = (open: OpenSnapshot, signal: AbortSignal) => Promise<void>

/** What one group remembers about its transfers to one peer. */
export interface TransferHistory {
  /** The number of consecutive time slices whose progress was lost. */
  wastedSlices: number
  wasInterrupted: boolean
}

/**
 * Runs the snapshot transfers to one peer, one at a time. A long transfer is interrupted if others are
 * waiting. Its node retries, and resumes it at the same offset.
 */
export class SnapshotScheduler {
  readonly #environment: Environment
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0

  constructor(environment: Environment) {
    this.#environment = environment
  }

  async run(
    history: TransferHistory,
    send: Send,
    open: OpenSnapshot,
    signal: AbortSignal,
  ): Promise<void> {
    const previous = this.#last
    const transfer = this.#waitFor(previous, signal).then(() =>
      this.#runSlice(history, send, open, signal),
    )
    // Discard the results, or each link of this chain would retain the previous one.
    this.#last = Promise.allSettled([previous, transfer]).then(() => null)
    await transfer
  }

  async #waitFor(previous: Promise<unknown>, signal: AbortSignal): Promise<void> {
    this.#waiting += 1
    try {
      await unlessAborted(previous, signal)
    } finally {
      this.#waiting -= 1
    }
  }

  async #runSlice(
    history: TransferHistory,
    send: Send,
    open: OpenSnapshot,
    signal: AbortSignal,
  ): Promise<void> {
    using scope = new AbortScope(signal)
    let isOpening = false
    let stopTimer = (): void => {}
    const startTimer = (): void => {
      if (scope.signal.aborted) return
      stopTimer = runAfter(this.#environment, SLICE_MS * 2 ** history.wastedSlices, () => {
        if (this.#waiting === 0) return startTimer()
        if (isOpening) history.wastedSlices += 1
        else history.wasInterrupted = true
        scope.abort(
          new RaftError('UNAVAILABLE', "the transfer was paused for another group's transfer"),
        )
      })
    }
    // Resuming reads all earlier data again, so the time slice restarts afterwards. A transfer that
    // cannot resume, or not within one slice, gets longer slices. Otherwise, it would never advance.
    // The node's stall timeout ends a transfer whose snapshot never opens.
    const openInSlice: OpenSnapshot = async (held) => {
      isOpening = true
      const rest = await open(held)
      scope.signal.throwIfAborted()
      isOpening = false
      if (history.wasInterrupted && rest.offset === 0) history.wastedSlices += 1
      history.wasInterrupted = false
      stopTimer()
      startTimer()
      return rest
    }
    startTimer()
    try {
      await send(openInSlice, scope.signal)
      history.wastedSlices = 0
    } finally {
      stopTimer()
    }
  }
}
