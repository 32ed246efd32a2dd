/** Decides from a survey whether a name is free for a new group, and which generation that group gets. */
import { parseReplicaId, processOf } from '../groups/replica-id.ts'
import type { NodeId } from '../types.ts'
import {
  generationAmong,
  hasMembers,
  type Identity,
  isBlank,
  isSameGroup,
  type ReplicaState,
  type Report,
  type Survey,
} from './reports.ts'

/** A replica that has never received a membership does not count. */
export function usesName(report: Report | null): report is Report {
  return report !== null && report.state !== 'gone' && report.replica?.peers.length !== 0
}

/** Whether a group of this name may have moved to a process that has not replied. */
export function mayExistElsewhere(survey: Survey): boolean {
  const reports = [...survey.values()]
  return (
    reports.includes(null) &&
    reports.some((report) => report?.left && !isDeleted(report.left, survey))
  )
}

function isDeleted(group: Identity, survey: Survey): boolean {
  const deleted = [...survey.values()].flatMap((report) => report?.deleted ?? [])
  return deleted.some((gone) => isSameGroup(group, gone))
}

/**
 * Returns a generation that no known replica of this name has had, even on an unreachable process. Two
 * concurrent calls normally see the same reports, and therefore choose the same members.
 */
export function nextGeneration(reports: Survey): number {
  const generations = [...reports.values()].flatMap((report) => {
    if (report === null) return []
    const { generation, state, deleted, left } = report
    const earlier = [...deleted, ...(left ? [left] : [])].flatMap((identity) => identity.replicas)
    return [state === 'gone' ? generation + 1 : generation, generationAmong(earlier) + 1]
  })
  return Math.max(0, ...generations)
}

/** Whether the reporting process can never run a replica of this generation again. */
export function hasEnded(report: Report | null | undefined, generation: number): boolean {
  if (!report) return false
  return report.state === 'gone' ? report.generation >= generation : report.generation > generation
}

export type CreationRepair =
  | { readonly type: 'bootstrap'; readonly generation: number }
  | { readonly type: 'abandon'; readonly existsOn: NodeId }

/**
 * A `create` that reached no other process may have chosen a generation that the other members have
 * already used, so they cannot join. Returns what the replica `self` must do about that, or null if it
 * must wait.
 *
 * The replica acts only if the remaining members can never form a majority. Otherwise, they may have
 * committed writes, and starting again would create a second group.
 */
export function findCreationRepair(
  self: NodeId,
  state: ReplicaState,
  survey: Survey,
): CreationRepair | null {
  const { voters } = state.identity
  if (!isBlank(state) || !voters.includes(self)) return null
  const { generation } = parseReplicaId(self)
  const remaining = voters.filter((id) => !hasEnded(survey.get(processOf(id)), generation))
  if (2 * remaining.length > voters.length) return null

  let isFree = !mayExistElsewhere(survey)
  for (const [process, report] of survey) {
    if (!usesName(report)) continue
    const other = report.replica?.identity
    if (other !== undefined && isBlank(report.replica)) {
      // A later generation has yet to invite this process or elect its leader.
      if (report.generation > generation) isFree = false
      if (mayHaveWrites(other, state.identity, survey)) isFree = false
    } else if (
      other === undefined ||
      isSameGroup(state.identity, other) ||
      isDeleted(other, survey)
    )
      isFree = false
    else return { type: 'abandon', existsOn: process }
  }
  return isFree ? { type: 'bootstrap', generation: nextGeneration(survey) } : null
}

/** Whether the other members of a blank replica's group may have committed writes without it. */
function mayHaveWrites({ voters }: Identity, own: Identity, survey: Survey): boolean {
  const possible = voters.map(parseReplicaId).filter(({ process, generation }) => {
    const report = survey.get(process)
    const isInOwn = hasMembers(report?.replica) && isSameGroup(own, report.replica.identity)
    // A process that is no longer in `peers` will not return.
    return survey.has(process) && !hasEnded(report, generation) && !isInOwn
  })
  return 2 * possible.length > voters.length
}
