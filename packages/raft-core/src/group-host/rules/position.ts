import { liveView, type Report } from './reports.ts'
import type { View } from './view.ts'

/**
 * A replica's cluster and last entry. True if the replica is about to start, false if it was deleted or removed, and
 * null if the process has never had one.
 */
export type ReplicaPosition = string | boolean | null

export function positionOf({ cluster, term, index }: View): string {
  // Unlike a concatenation, the result of `join` does not keep its parts in memory.
  return [cluster, term, index].join(' ')
}

export function positionIn(report: Report, isUnloaded: boolean): ReplicaPosition {
  if (report.state !== 'live') return report.generation < 0 ? null : false
  const view = liveView(report)
  return view !== undefined && (report.replica !== null || isUnloaded) ? positionOf(view) : true
}
