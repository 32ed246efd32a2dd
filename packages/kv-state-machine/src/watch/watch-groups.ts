import { toBounds } from '../engine/key.ts'
import type { Collector } from './matching.ts'
import { IntervalIndex } from './interval-index.ts'
import type { WatchRequest } from './watch.ts'

/**
 * The watchers with the same keys and options. Their events are collected once, so the cost of a
 * large revision does not grow with their number.
 */
export interface WatchGroup<Member> extends Collector {
  readonly name: string
  readonly members: Set<Member>
}

/** All watchers of a state machine, in groups that are indexed by their keys. */
export class WatchGroups<Member> {
  readonly byKey: IntervalIndex<WatchGroup<Member>> = new IntervalIndex()
  /** The groups that requested `prevKv`. */
  readonly withPrevKv: IntervalIndex<WatchGroup<Member>> = new IntervalIndex()
  /** The number of watchers. */
  size: number = 0
  readonly #byName = new Map<string, WatchGroup<Member>>()

  /** Adds a watcher to the group for its request, and returns that group. */
  join(request: WatchRequest, member: Member): WatchGroup<Member> {
    const { prevKv, noPut, noDelete } = request
    const bounds = toBounds(request)
    const flags = [bounds.single, prevKv, noPut, noDelete].map((flag) => (flag ? 1 : 0)).join('')
    const name = [flags, bounds.from.length, bounds.from, bounds.single ? '' : bounds.to].join()
    let group = this.#byName.get(name)
    if (group === undefined) {
      group = { name, bounds, prevKv, noPut, noDelete, next: 0, members: new Set(), chunks: null }
      this.#byName.set(name, group)
      this.byKey.add(bounds, group)
      if (prevKv) this.withPrevKv.add(bounds, group)
    }
    group.members.add(member)
    this.size += 1
    return group
  }

  leave(group: WatchGroup<Member>, member: Member): void {
    group.members.delete(member)
    this.size -= 1
    if (group.members.size > 0) return
    this.#byName.delete(group.name)
    this.byKey.remove(group.bounds, group)
    if (group.prevKv) this.withPrevKv.remove(group.bounds, group)
  }
}
