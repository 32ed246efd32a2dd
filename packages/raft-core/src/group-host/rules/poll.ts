/** Conclusions from the reports of all processes. A process that has not replied proves nothing. */
import { RaftError, type RaftErrorCode } from '../../errors.ts'
import { parseReplicaId, processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { hasIdentity, identityOf, isSameGroup, isSuperseded } from './identity.ts'
import { isDeletedIn } from './records.ts'
import { allViews, hasEnded, liveView, type Report } from './reports.ts'
import { isAhead, isQuorum, membersOf, type View } from '../view.ts'

/** The reports of the processes in `peers`. Null if a process has not replied. Any other process is lost. */
export type Poll = ReadonlyMap<NodeId, Report | null>

export function silentIn(poll: Poll): readonly NodeId[] {
  return [...poll].flatMap(([process, report]) => (report === null ? process : []))
}

/** Creates the error for a call whose answer a silent process could change. */
export function silenceError(code: RaftErrorCode, processes: readonly NodeId[]): RaftError {
  return new RaftError(
    code,
    `nothing was changed, because ${processes.join(' and ')} did not respond. Retry later, or remove a permanently lost process from peers`,
  )
}

export function checkAllReplied(poll: Poll, code: RaftErrorCode): void {
  if (silentIn(poll).length > 0) throw silenceError(code, silentIn(poll))
}

/**
 * Throws if another process is making a conflicting call. Each caller publishes its claim before it polls,
 * so at least one of two concurrent callers sees the other.
 */
export function checkClaims(
  poll: Poll,
  self: NodeId,
  shared: string | null,
  code: RaftErrorCode,
): void {
  for (const [process, report] of poll)
    if (process !== self && report?.claims?.some((claim) => claim !== shared))
      throw new RaftError(
        code,
        `nothing was changed, because ${process} is creating, restoring or recovering it at the same time. Retry on one process`,
      )
}

/**
 * Returns the group that a call means: the one with `identity`, or else the one on this process, or else
 * the only one. Returns undefined if no process has reported a replica of it.
 */
export function findGroup(
  poll: Poll,
  self: NodeId,
  identity: string | undefined,
): View | undefined {
  const live = [...poll.values()].flatMap((report) => liveView(report) ?? [])
  if (identity !== undefined) return live.find((view) => hasIdentity(view, identity))
  const current = live.filter((view) => !live.some((other) => isSuperseded(view, other)))
  const [first] = current
  const own = liveView(poll.get(self))
  const other = own ? undefined : current.find((view) => first && !areRelated(first, view))
  if (first === undefined || other === undefined) return own ?? first
  throw new RaftError(
    'MEMBERSHIP_CHANGE_REFUSED',
    `nothing was changed, because the groups ${describeView(first)} and ${describeView(other)} have the same name. Pass an identity, or call a member`,
  )
}

export function describeView(view: View): string {
  return `${identityOf(view)} (on ${membersOf(view).map(processOf).join(', ')})`
}

/** An inferred identity is not symmetric. */
function areRelated(a: View, b: View): boolean {
  return isSameGroup(a, b) || isSameGroup(b, a)
}

/** Returns the view of `group` with the most recent log, including those of former members. */
export function latestView(group: View, poll: Poll): View {
  const isOwn = (view: View): boolean => isSameGroup(group, view) && !isSuperseded(group, view)
  const views = [...poll.values()].flatMap(allViews).filter(isOwn)
  const latest = views.reduce((best, view) => (isAhead(view, best) ? view : best), group)
  return { ...latest, id: latest.id ?? group.id, cluster: latest.cluster ?? group.cluster }
}

/** Returns the leader that the most recent replica of `group` knows, or null. */
export function findLeader(group: View, poll: Poll): NodeId | null {
  const states = [...poll.values()].flatMap((report) => report?.replica ?? [])
  const known = states.filter(
    ({ leader, identity }) => leader !== null && isSameGroup(group, identity),
  )
  const leader = known.toSorted((a, b) => b.last.term - a.last.term)[0]?.leader ?? null
  return leader === null ? null : processOf(leader)
}

/**
 * Returns the processes that keep `counts` from being true for a majority of the group, or null if it is. The
 * membership cannot have changed unnoticed, because a majority of the voters in the latest view would have
 * stored that change, and one of them would have reported it. A lost voter reports nothing, so it counts
 * only if all other processes have replied.
 */
export function findMissingVoters(
  group: View,
  poll: Poll,
  counts: (report: Report, generation: number) => boolean,
): readonly NodeId[] | null {
  const view = latestView(group, poll)
  const silent = silentIn(poll)
  const isCounted = (id: NodeId): boolean => {
    const { process, generation } = parseReplicaId(id)
    const report = poll.get(process)
    if (report === undefined) return silent.length === 0
    return report !== null && counts(report, generation)
  }
  if (isQuorum(view, isCounted)) return null
  const missing = membersOf({ ...view, learners: [] }).filter((id) => !isCounted(id))
  return [...new Set(missing.map(processOf).flatMap((id) => (poll.has(id) ? id : silent)))]
}

/** Returns the voters of a deleted group that may still run it, unless they are a minority. */
export function findUnconfirmed(group: View, poll: Poll): readonly NodeId[] | null {
  return findMissingVoters(
    group,
    poll,
    (report, generation) => isDeletedIn(report, group) || hasEnded(report, generation),
  )
}
