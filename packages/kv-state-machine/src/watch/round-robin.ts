/** A set whose members are visited in round-robin order. */
export class RoundRobin<Member> {
  readonly #members = new Set<Member>()
  /**
   * The iterator is kept between calls. In V8, a new Set iterator has to skip over deleted entries,
   * so creating one per call would take quadratic time.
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
    // Replace the iterator after many deletions, to avoid a memory leak. In V8, an iterator that is
    // not advanced keeps the Set's old hash tables alive, including deleted items.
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
