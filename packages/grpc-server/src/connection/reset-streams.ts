/**
 * Tracks streams reset by the server, so that frames still in flight from the client can be ignored
 * (RFC 9113, section 5.1).
 */

const MAX_IDS = 1_024

export class ResetStreams {
  /** Ids of reset streams, oldest reset first. */
  readonly #ids = new Set<number>()
  /** The highest evicted id. All streams up to this id are conservatively treated as reset. */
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
