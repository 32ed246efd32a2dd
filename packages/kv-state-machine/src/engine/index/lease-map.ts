/** The read-only methods of a {@link LeaseMap}. */
export interface ReadonlyLeaseMap<Value> {
  readonly size: number
  /** In no particular order. Skips the IDs that are deleted during the iteration. */
  keys(): Iterable<bigint>
  /** A copy, in no particular order. */
  values(): Value[]
}

/** Consecutive IDs share a part, so that the parts of a growing map do not fill up at the same time. */
const partOf = (id: bigint): number => Number((id >> 12n) & 15n)

/**
 * A Map from lease IDs, split into parts. A Map rehashes all its entries in one step when it grows,
 * which for a million leases would block the event loop.
 */
export class LeaseMap<Value> implements ReadonlyLeaseMap<Value> {
  size = 0
  #parts: (Map<bigint, Value> | undefined)[] = []

  get(id: bigint): Value | undefined {
    return this.#parts[partOf(id)]?.get(id)
  }

  has(id: bigint): boolean {
    return this.get(id) !== undefined
  }

  set(id: bigint, value: Value): void {
    const part = (this.#parts[partOf(id)] ??= new Map())
    const before = part.size
    this.size += part.set(id, value).size - before
  }

  delete(id: bigint): void {
    if (this.#parts[partOf(id)]?.delete(id)) this.size -= 1
  }

  clear(): void {
    this.#parts = []
    this.size = 0
  }

  *keys(): Generator<bigint> {
    for (const part of this.#parts) yield* part?.keys() ?? []
  }

  values(): Value[] {
    const lists = this.#parts.flatMap((part) => (part === undefined ? [] : [[...part.values()]]))
    return ([] as Value[]).concat(...lists)
  }
}
