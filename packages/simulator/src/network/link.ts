/** An ordered connection between two nodes, subject to head-of-line blocking. */
export type Lane = 'control' | 'bulk'

/** A one-way link between two nodes. Its lanes share the bandwidth. */
export class Link {
  /** Arrival time of the latest message on each lane. */
  readonly arrivesAt: Record<Lane, number> = { control: 0, bulk: 0 }
  readonly #idleAt: Record<Lane, number> = { control: 0, bulk: 0 }

  /**
   * Queues data that occupies the link for `durationMs`. Returns the time at which transmission
   * completes.
   */
  transmit(lane: Lane, now: number, durationMs: number): number {
    const idleAt = this.#idleAt
    idleAt[lane] = Math.max(idleAt[lane], now) + durationMs
    // Control messages stay below their fair share, so only the bulk lane loses bandwidth.
    if (lane === 'control') idleAt.bulk = Math.max(idleAt.bulk, now) + durationMs
    return idleAt[lane]
  }
}
