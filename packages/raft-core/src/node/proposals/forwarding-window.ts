import type { NodeOptions } from '../../options.ts'
import type { ForwardedBatches } from './forwarded-batches.ts'

/**
 * Maximum size of a forwarded batch. The leader appends a batch in one step, and later entries wait
 * while it is replicated.
 */
export const MAX_BATCH_BYTES: number = 256 << 10

/** The factor by which the window grows after a tick in which the leader accepted a batch. */
const GROWTH_PER_TICK = 1.05

type Options = Pick<NodeOptions, 'maxInflightBytes'>
type Pending = Pick<ForwardedBatches<unknown>, 'bytes' | 'lastOrdered'>

/**
 * Limits the size of the batches that await the leader's reply. A batch that is lost or rejected
 * invalidates all later ones, so having too much in flight wastes the link. As in TCP, the window
 * halves after a rejection, and then grows again.
 */
export class ForwardingWindow {
  readonly #pending: Pending
  readonly #options: Options
  #bytes = Infinity
  /** Whether batches are sent one at a time, so that they cannot keep overtaking each other. */
  #isProbing = false
  /** Whether one more batch may be sent although the window is full. */
  #mayExceed = false
  /** Whether a batch was accepted in this tick. */
  #hasProgress = false

  constructor(pending: Pending, options: Options) {
    this.#pending = pending
    this.#options = options
  }

  /** Batches that are not urgent may be sent while this is positive. */
  get freeBytes(): number {
    if (this.#mayExceed) return MAX_BATCH_BYTES
    const isIdle = this.#pending.lastOrdered === 0
    if (this.#isProbing) return isIdle ? MAX_BATCH_BYTES : 0
    // The leader replicates at most `maxInflightBytes` per round trip.
    const bytes = Math.min(this.#bytes, 2 * this.#options.maxInflightBytes)
    return isIdle ? bytes : bytes - this.#pending.bytes
  }

  /** Whether the window is full although the leader has accepted a batch in this tick. */
  get isSaturated(): boolean {
    return this.#hasProgress && !this.#isProbing && this.freeBytes <= 0
  }

  noteSent(): void {
    this.#mayExceed = false
  }

  noteAccepted(): void {
    this.#hasProgress = true
    this.#isProbing = false
  }

  /** Call this before the rejected batches are removed. `isGap` means that one did not arrive. */
  noteRejected({ isGap }: { readonly isGap: boolean }): void {
    const { bytes } = this.#pending
    if (bytes > MAX_BATCH_BYTES) this.#bytes = Math.max(MAX_BATCH_BYTES, bytes / 2)
    this.#isProbing ||= isGap
  }

  /** An overdue batch is not resent if it was cancelled. The next batch reveals whether it was lost. */
  noteCancelled(): void {
    if (this.freeBytes <= 0) this.#mayExceed = true
  }

  tick(): void {
    if (this.#hasProgress) this.#bytes *= GROWTH_PER_TICK
    this.#hasProgress = false
  }

  /** Forgets the limits of the previous leader. */
  reset(): void {
    this.#bytes = Infinity
    this.#isProbing = false
  }
}
