/**
 * One of the two connections between a pair of nodes: `bulk` for large messages, and `control` for
 * the rest. Each connection delivers messages in order.
 */
export type Lane = 'control' | 'bulk'

/** A one-way link between two nodes. The control and bulk connections share its bandwidth. */
export class Link {
  /** Arrival time of the latest message on each connection. */
  readonly arrivesAt: Record<Lane, number> = { control: 0, bulk: 0 }
  readonly #idleAt: Record<Lane, number> = { control: 0, bulk: 0 }

  /**
   * Queues data that occupies the link for `durationMs`. Returns the time at which transmission
   * completes.
   */
  transmit(lane: Lane, now: number, durationMs: number): number {
    const idleAt = this.#idleAt
    idleAt[lane] = Math.max(idleAt[lane], now) + durationMs
    // Control messages delay bulk data, but not the reverse, because control traffic uses only a
    // small part of the bandwidth.
    if (lane === 'control') idleAt.bulk = Math.max(idleAt.bulk, now) + durationMs
    return idleAt[lane]
  }
}
