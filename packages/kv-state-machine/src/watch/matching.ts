/**
 * Turns changes into the events of each group of watchers. Groups that match the same changes share
 * one array, so overlapping ranges do not cost their number times the number of changes.
 */
import type { Bounds, Key } from '../engine/key.ts'
import { type FetchedChange, toEvent } from './history.ts'
import type { IntervalIndex } from './interval-index.ts'
import type { WatchEvent, WatchRequest } from './watch.ts'

export type Chunk = readonly WatchEvent[]

/** Watchers that receive the same events. */
export interface Collector extends Pick<WatchRequest, 'prevKv' | 'noPut' | 'noDelete'> {
  readonly bounds: Bounds
  /** The lowest revision to collect. */
  readonly next: number
  /** The collected events, in chunks that other collectors may share. Null if there are none. */
  chunks: Chunk[] | null
}

/** The changes that a {@link Matching} examines in one step, which takes a few milliseconds. */
const CHANGES_PER_STEP = 200_000

/** Does the work of a {@link Matching} for the usual single change, and returns the number of matches. */
export function collectOne<Member extends Collector>(
  index: IntervalIndex<Member>,
  change: FetchedChange,
  matched: Member[],
): number {
  let count = 0
  let bare: Chunk | undefined
  let full: Chunk | undefined
  index.forEach(change.key, (member) => {
    count += 1
    if (change.main < member.next || (change.isDelete ? member.noDelete : member.noPut)) return
    const events = member.prevKv
      ? (full ??= [toEvent(change, true)])
      : (bare ??= [toEvent(change, false)])
    append(member, events, matched)
  })
  return count
}

function append<Member extends Collector>(member: Member, events: Chunk, matched: Member[]): void {
  if (member.chunks !== null) member.chunks.push(events)
  else {
    member.chunks = [events]
    matched.push(member)
  }
}

/** Finds the events of some changes for each collector. Nothing is modified before {@link commit}. */
export class Matching<Member extends Collector> {
  /** The collectors whose range contains any of the keys. */
  readonly members: Member[] = []
  /** For each member, the rank of its first key, and its events. */
  readonly #firsts: number[] = []
  readonly #results: Chunk[] = []
  readonly #changes: readonly FetchedChange[]
  /** The positions of the changes in key order, and the inverse: the rank of each change. */
  readonly #order: number[]
  readonly #ranks: number[]
  readonly #bare: WatchEvent[] = []
  readonly #full: WatchEvent[] = []
  readonly #selections = new Map<string, Chunk>()
  #examined = 0

  constructor(index: IntervalIndex<Member>, all: readonly FetchedChange[]) {
    const changes = all.filter(({ key }) => index.covers(key))
    const keys = changes.map(({ key }) => key)
    this.#changes = changes
    this.#order = keys.map((_, at) => at)
    this.#ranks = this.#order.slice()
    // With one collector, the order does not matter, because it matches all these changes.
    if (index.size > 1) this.#order.sort((a, b) => ((keys[a] as Key) < (keys[b] as Key) ? -1 : 1))
    let previous: Key | null = null
    this.#order.forEach((at, rank) => {
      this.#ranks[at] = rank
      const add = (member: Member): void => {
        this.members.push(member)
        this.#firsts.push(rank)
      }
      // Each range is found once, at its first key.
      const key = keys[at] as Key
      if (key !== previous && this.members.length < index.size) index.forEach(key, add, previous)
      previous = key
    })
  }

  /** Does a bounded amount of work, and returns true once {@link commit} may be called. */
  step(): boolean {
    this.#examined = 0
    for (let at = this.#results.length; at < this.members.length; at++) {
      if (this.#examined >= CHANGES_PER_STEP) return false
      this.#results.push(this.#select(this.members[at] as Member, this.#firsts[at] as number))
    }
    return true
  }

  /** Adds a chunk to each member that has events, and appends it to `matched` if that is its first. */
  commit(matched: Member[]): void {
    this.members.forEach((member, at) => {
      const events = this.#results[at] as Chunk
      if (events.length > 0) append(member, events, matched)
    })
  }

  /** Returns a member's events in their original order. Equal selections share one array. */
  #select({ bounds: { to }, next, prevKv, noPut, noDelete }: Member, first: number): Chunk {
    const changes = this.#changes
    const order = this.#order
    const { length } = changes
    const isInRange = (rank: number): boolean =>
      to === null || (changes[order[rank] as number] as FetchedChange).key < to
    const end = search(first + 1, length, isInRange)
    const start = next && search(0, length, (at) => (changes[at] as FetchedChange).main < next)
    const id = [start, first, end, prevKv, noPut, noDelete].join()
    const known = this.#selections.get(id)
    if (known !== undefined) return known
    let lowest = length
    let highest = 0
    for (let rank = first; rank < end; rank++) {
      lowest = Math.min(lowest, order[rank] as number)
      highest = Math.max(highest, order[rank] as number)
    }
    this.#examined += highest - lowest
    const created = prevKv ? this.#full : this.#bare
    const events: WatchEvent[] = []
    for (let at = Math.max(lowest, start); at <= highest; at++) {
      const rank = this.#ranks[at] as number
      const change = changes[at] as FetchedChange
      if (rank >= first && rank < end && !(change.isDelete ? noDelete : noPut))
        events.push((created[at] ??= toEvent(change, prevKv)))
    }
    this.#selections.set(id, events)
    return events
  }
}

/** Returns the first position in [from, to) that is not before the target, or `to`. */
function search(from: number, to: number, isBefore: (at: number) => boolean): number {
  let [low, high] = [from, to]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(middle)) low = middle + 1
    else high = middle
  }
  return low
}
