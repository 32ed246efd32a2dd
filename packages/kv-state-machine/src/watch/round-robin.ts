/** A set whose members are visited in round-robin order. */
export class RoundRobin<Member> {
  readonly #members = new Set<Member>()
  /**
   * A persistent iterator. Recreating it on every call would rescan V8's deleted slots and take
   * quadratic time.
   */
  #rest: Iterator<Member> = this.#members.values()
  #deletions = 0

  get size(): number {
    return this.#members.size
  }

  add(member: Member): void {
    this.#members.add(member)
  }

  delete(member: Member): void {
    if (!this.#members.delete(member)) return
    // Recreate the iterator periodically, because an idle iterator retains the set's old hash
    // tables and deleted members.
    if (++this.#deletions <= this.#members.size) return
    this.#deletions = 0
    let served = this.#members.size
    while (this.#rest.next().done !== true) served -= 1
    this.#rest = this.#members.values()
    for (; served > 0; served--) this.#rest.next()
  }

  [Symbol.iterator](): Iterator<Member> {
    return this.#members.values()
  }

  /** The next member; undefined if there are none. */
  next(): Member | undefined {
    const { done, value } = this.#rest.next()
    if (done !== true) return value
    this.#rest = this.#members.values()
    return this.#rest.next().value
  }
}
