import type { LogIndex } from '../../types.ts'
import { enterStage, leaveStage, type Proposal } from './proposal.ts'

/**
 * The proposals that were appended to the log, in index order. They nearly always enter at the end
 * and leave at the front, so a queue is much cheaper than a Map, which would rehash continually.
 */
export class PlacedProposals<Result> {
  /** The slots before `#head` are unused. */
  #slots: (Proposal<Result> | undefined)[] = []
  #head = 0
  #bytes = 0

  get size(): number {
    return this.#slots.length - this.#head
  }

  /** The total size of the commands that are kept in memory for retries. */
  get bytes(): number {
    return this.#bytes
  }

  /** Adds a proposal. Returns the proposal that it replaces, if one has the same index. */
  add(proposal: Proposal<Result>): Proposal<Result> | undefined {
    enterStage(proposal, 'placed')
    this.#bytes += proposal.command.length
    const slots = this.#slots
    if (this.size === 0 || this.#indexAt(slots.length - 1) < proposal.index) {
      slots.push(proposal)
      return undefined
    }
    const at = this.#search(proposal.index)
    const [replaced] = slots.splice(at, this.#indexAt(at) === proposal.index ? 1 : 0, proposal)
    return replaced && this.#release(replaced)
  }

  /** Removes and returns the proposal at `index`, if there is one. */
  take(index: LogIndex): Proposal<Result> | undefined {
    const first = this.#slots[this.#head]
    if (first === undefined || first.index > index) return undefined
    if (first.index < index) return this.takeAll((proposal) => proposal.index === index)[0]
    this.#slots[this.#head++] = undefined
    if (this.#head * 2 > this.#slots.length) {
      this.#slots = this.#slots.slice(this.#head)
      this.#head = 0
    }
    return this.#release(first)
  }

  /** Removes and returns the matching proposals. */
  takeAll(matches: (proposal: Proposal<Result>) => boolean): readonly Proposal<Result>[] {
    const all = this.#slots.slice(this.#head) as Proposal<Result>[]
    this.#slots = all.filter((proposal) => !matches(proposal))
    this.#head = 0
    return this.#slots.length === all.length
      ? []
      : all.filter(matches).map((proposal) => this.#release(proposal))
  }

  some(matches: (proposal: Proposal<Result>) => boolean): boolean {
    return this.#slots.some((proposal) => proposal !== undefined && matches(proposal))
  }

  #release(proposal: Proposal<Result>): Proposal<Result> {
    leaveStage(proposal, 'placed')
    this.#bytes -= proposal.command.length
    return proposal
  }

  /** Returns the first slot whose proposal has at least this index. */
  #search(index: LogIndex): number {
    let [low, high] = [this.#head, this.#slots.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#indexAt(middle) < index) low = middle + 1
      else high = middle
    }
    return low
  }

  #indexAt(slot: number): LogIndex {
    return (this.#slots[slot] as Proposal<Result>).index
  }
}
