import { type Bounds, toBounds, type Key } from '../engine/key.ts'
import type { AuthRole, Permission } from '../commands/auth-types.ts'

interface Interval {
  readonly from: Key
  /** Exclusive upper bound, or null if unbounded. */
  readonly to: Key | null
}

/** A set of keys, stored as a sorted list of non-overlapping ranges. Adjacent ranges are merged. */
class IntervalUnion {
  readonly #intervals: readonly Interval[]

  constructor(intervals: readonly Bounds[]) {
    this.#intervals = merged(intervals)
  }

  /**
   * Whether the union contains the entire range. Adjacent intervals are merged, so the range must
   * lie within a single interval.
   */
  covers({ from, to }: Bounds): boolean {
    const interval = this.#lastFrom(from)
    if (interval === null) return false
    if (interval.to === null) return true
    return from < interval.to && to !== null && to <= interval.to
  }

  /** Returns the last interval that starts at or before `key`. */
  #lastFrom(key: Key): Interval | null {
    let low = 0
    let high = this.#intervals.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#intervals[middle] as Interval).from <= key) low = middle + 1
      else high = middle
    }
    return this.#intervals[low - 1] ?? null
  }
}

function merged(intervals: readonly Bounds[]): readonly Interval[] {
  const union: { from: Key; to: Key | null }[] = []
  for (const { from, to } of intervals.toSorted((a, b) => (a.from < b.from ? -1 : 1))) {
    const last = union.at(-1)
    if (last === undefined || (last.to !== null && last.to < from)) union.push({ from, to })
    else if (last.to !== null && (to === null || last.to < to)) last.to = to
  }
  return union
}

/** The permissions from all of a user's roles, merged. */
export interface UserPermissions {
  readonly read: IntervalUnion
  readonly write: IntervalUnion
}

export function mergePermissions(roles: readonly AuthRole[]): UserPermissions {
  const all = roles.flatMap(({ permissions }) => permissions)
  return { read: mergeIntervals(all, 'read'), write: mergeIntervals(all, 'write') }
}

function mergeIntervals(permissions: readonly Permission[], type: 'read' | 'write'): IntervalUnion {
  const granted = permissions.filter((each) => each.type === type || each.type === 'readwrite')
  return new IntervalUnion(granted.map(toBounds))
}
