/**
 * The limits that the nodes of one process share.
 *
 * @internal
 */
export interface SharedBudgets {
  /** Commands that were proposed in this process, and are not applied yet. */
  readonly proposals: SharedBudget
  /** Log entries that are not durable yet. */
  readonly entries: SharedBudget
}

/**
 * Limits the bytes that many nodes hold together. At the limit, only the nodes that hold more than an
 * equal share must wait, so that flooding groups cannot exclude the others.
 *
 * @internal
 */
export class SharedBudget {
  readonly #maxBytes: number
  readonly #held = new Map<object, number>()
  #totalBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Records that `holder` now holds `bytes`. */
  hold(holder: object, bytes: number): void {
    this.#totalBytes += bytes - (this.#held.get(holder) ?? 0)
    if (bytes > 0) this.#held.set(holder, bytes)
    else this.#held.delete(holder)
  }

  /** Records the bytes like `hold`, and returns whether `holder` may take more. */
  hasCapacity(holder: object, bytes: number): boolean {
    this.hold(holder, bytes)
    return this.#totalBytes < this.#maxBytes || bytes * this.#held.size < this.#maxBytes
  }
}
