import { liveView, type Report } from './reports.ts'
import type { View } from '../view.ts'

/**
 * A replica's cluster and last entry. True if the replica is about to start, false if it was deleted or removed, and
 * null if the process has never had one.
 */
export type ReplicaPosition = string | boolean | null

export function positionOf({ cluster, term, index }: View): string {
  // Unlike a concatenation, the result of `join` does not keep its parts in memory.
  return [cluster, term, index].join(' ')
}

/** `isExact` is true if the report has the last entry even though the replica is not running. */
export function positionIn(report: Report, isExact: boolean): ReplicaPosition {
  if (report.state !== 'live') return report.generation < 0 ? null : false
  const view = liveView(report)
  return view !== undefined && (report.replica !== null || isExact) ? positionOf(view) : true
}
