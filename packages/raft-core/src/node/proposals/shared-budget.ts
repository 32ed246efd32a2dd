/** The limits that the nodes of one process share. */
export interface SharedBudgets {
  /** Commands that were proposed in this process, and are not applied yet. */
  readonly proposals: SharedBudget
  /** Log entries that are not durable yet. */
  readonly entries: SharedBudget
}

/**
 * Limits the bytes that many nodes hold together. At the limit, only the nodes that hold more than an
 * equal share must wait, so that flooding groups cannot exclude the others. The total never exceeds
 * twice the limit, or the limit and one item if that is more.
 */
export class SharedBudget {
  readonly #maxBytes: number
  readonly #held = new Map<object, number>()
  #totalBytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get totalBytes(): number {
    return this.#totalBytes
  }

  /** Records that `holder` now holds `bytes`. */
  hold(holder: object, bytes: number): void {
    this.#totalBytes += bytes - (this.#held.get(holder) ?? 0)
    if (bytes > 0) this.#held.set(holder, bytes)
    else this.#held.delete(holder)
  }

  /** Records the bytes like `hold`, and returns whether `holder` may take `addedBytes` more. */
  hasCapacity(holder: object, bytes: number, addedBytes: number): boolean {
    this.hold(holder, bytes)
    const share = this.#maxBytes / Math.max(1, this.#held.size)
    const isAdmitted =
      this.#totalBytes < this.#maxBytes ||
      (bytes + addedBytes <= share && this.#totalBytes + addedBytes <= 2 * this.#maxBytes)
    if (isAdmitted) this.hold(holder, bytes + addedBytes)
    return isAdmitted
  }
}
