/** Decides from a poll whether a name is free for a new group, and which generation that group gets. */
import { parseReplicaId, processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { isSameGroup } from './identity.ts'
import { type Poll, silentIn } from './poll.ts'
import { isDeletedIn } from './records.ts'
import {
  allViews,
  hasEnded,
  hasMembers,
  hasNoWrites,
  liveView,
  type ReplicaState,
  type Report,
} from './reports.ts'
import { generationAmong, type View } from '../view.ts'

/** A replica without a membership counts only if it knows that its group has committed an entry. */
export function usesName(report: Report | null): report is Report {
  if (report === null || report.state === 'gone') return false
  return report.replica?.peers.length !== 0 || report.replica.identity.cluster !== null
}

/** Whether a group of this name may have moved to a process that has not replied. */
export function mayExistElsewhere(poll: Poll): boolean {
  const reports = [...poll.values()]
  return (
    reports.includes(null) &&
    reports.some((report) => report?.left && !isDeleted(report.left, poll))
  )
}

function isDeleted(group: View, poll: Poll): boolean {
  return [...poll.values()].some((report) => report !== null && isDeletedIn(report, group))
}

/**
 * Returns a generation that no known replica of this name has had, even on an unreachable process. Two
 * concurrent calls normally see the same reports, and therefore choose the same members.
 */
export function nextGeneration(reports: Poll): number {
  const generations = [...reports.values()].flatMap((report) => {
    if (report === null) return []
    const { generation, state, deleted, left } = report
    const earlier = [...deleted, ...(left ? [left] : [])].flatMap((identity) => identity.replicas)
    return [state === 'gone' ? generation + 1 : generation, generationAmong(earlier) + 1]
  })
  return Math.max(0, ...generations)
}

export type CreationRepair =
  | { readonly type: 'bootstrap'; readonly generation: number }
  | { readonly type: 'abandon'; readonly existsOn: NodeId }

/**
 * A `create` that reached no other process may have chosen a generation that the other members have
 * already used, or members that another call has taken, so they cannot join. Returns what the replica `self`
 * must do about that, or null if it must wait.
 *
 * The replica acts only if the remaining members can never form a majority. Otherwise, they may have
 * committed writes, and starting again would create a second group.
 */
export function findCreationRepair(
  self: NodeId,
  state: ReplicaState,
  poll: Poll,
): CreationRepair | null {
  const { identity: own } = state
  const { voters } = own
  if (!voters.includes(self) || !(hasNoWrites(state) || hasNeverCommitted(own, poll))) return null
  const { generation } = parseReplicaId(self)
  const remaining = voters.filter((id) => {
    const report = poll.get(processOf(id))
    const view = report?.generation === generation ? liveView(report) : undefined
    // Of two groups that have taken each other's members, only one may give up.
    const isTaken = view?.id !== undefined && !isSameGroup(own, view) && prevails(view, own)
    return !hasEnded(report, generation) && !isTaken
  })
  if (2 * remaining.length > voters.length) return null

  let isFree = !mayExistElsewhere(poll)
  for (const [process, report] of poll) {
    if (!usesName(report)) continue
    const other = report.replica?.identity
    if (other !== undefined && (hasNoWrites(report.replica) || hasNeverCommitted(other, poll))) {
      // A later generation has yet to contact this process or elect its leader.
      if (report.generation > generation) isFree = false
      if (!isSameGroup(own, other) && prevails(other, own)) isFree = false
      if (mayHaveWrites(other, state.identity, poll)) isFree = false
    } else if (other === undefined || isSameGroup(state.identity, other) || isDeleted(other, poll))
      isFree = false
    else return { type: 'abandon', existsOn: process }
  }
  return isFree ? { type: 'bootstrap', generation: nextGeneration(poll) } : null
}

/** Whether no process that could know has seen the group commit an entry. */
function hasNeverCommitted(group: View, poll: Poll): boolean {
  if (group.cluster !== null || silentIn(poll).length > 0) return false
  return ![...poll.values()].some((report) => {
    const isStopped = report?.state === 'live' && report.replica === null
    const known = allViews(report).filter((view) => isSameGroup(group, view))
    return isStopped || known.some(({ cluster }) => cluster !== null)
  })
}

function prevails(other: View, own: View): boolean {
  return other.cluster !== null || (other.id ?? '') < (own.id ?? '')
}

/** Whether the other members of a group may have committed writes that its reported replica lacks. */
function mayHaveWrites({ voters }: View, own: View, poll: Poll): boolean {
  const possible = voters.map(parseReplicaId).filter(({ process, generation }) => {
    const report = poll.get(process)
    const isInOwn = hasMembers(report?.replica) && isSameGroup(own, report.replica.identity)
    // A process that is no longer in `peers` will not return.
    return poll.has(process) && !hasEnded(report, generation) && !isInOwn
  })
  return 2 * possible.length > voters.length
}
