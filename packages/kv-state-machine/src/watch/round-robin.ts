/** Round-robin scheduling: every member gets its turn before any gets another. */
export class RoundRobin<Member> {
  readonly #members = new Set<Member>()
  /**
   * Reused between turns. A new iterator would skip all members deleted since the set was last
   * compacted, which makes a round quadratic.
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
    // An idle iterator retains every hash table that the set has replaced, with its deleted members.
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
