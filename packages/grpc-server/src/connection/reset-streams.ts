/**
 * Streams that the server has reset while the client could still send: frames that were in flight
 * are ignored (RFC 9113, section 5.1).
 */

const MAX_IDS = 1_024

export class ResetStreams {
  /** In order of the resets. */
  readonly #ids = new Set<number>()
  /**
   * The highest evicted id. At or below it, any stream may have been reset, so all frames are
   * ignored.
   */
  #evictedId = 0

  add(streamId: number): void {
    this.#ids.add(streamId)
    if (this.#ids.size <= MAX_IDS) return
    for (const oldest of this.#ids) {
      this.#ids.delete(oldest)
      this.#evictedId = Math.max(this.#evictedId, oldest)
      return
    }
  }

  mayContain(streamId: number): boolean {
    return streamId <= this.#evictedId || this.#ids.has(streamId)
  }
}
