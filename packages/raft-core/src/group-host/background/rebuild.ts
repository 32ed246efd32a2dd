/**
 * Rebuilds the groups of a process that was started with `allowRollback`. A copy has forgotten votes and
 * acknowledged entries, so it never runs as a member again. The group is recovered from its most recent
 * copy, unless other replicas still form a majority, and the remaining copies are replaced.
 */
import type { Storage } from '../../contracts/storage.ts'
import { RaftError } from '../../errors.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import { bootstrapMembership, type NodeId, type Peer } from '../../types.ts'
import { inGroup } from '../../warnings/warnings.ts'
import { wrapStorage } from '../../wrap.ts'
import type { Moves } from '../calls/moves.ts'
import { ObsoleteMoveError } from '../calls/obsolete-move.ts'
import type { Operation } from '../calls/operation.ts'
import { findObstacle, recoverAlone, type Survivor, survivorsOf } from '../calls/recover.ts'
import type { HostedGroup, Move } from '../contract.ts'
import type { Replica } from '../replicas/replica.ts'
import { hasIdentity, identityOf, isSuperseded } from '../rules/identity.ts'
import { findLeader, latestView, type Poll, silentIn } from '../rules/poll.ts'
import { asRemoved } from '../rules/records.ts'
import { isElecting, liveView } from '../rules/reports.ts'
import { isAhead, isQuorum, type View } from '../view.ts'

/** Takes the next step that `poll` allows. */
export async function planRebuild<Group extends HostedGroup>(
  operation: Operation<Group>,
  poll: Poll,
): Promise<void> {
  const { context, replicas, name } = operation
  const replica = replicas.get(name)
  const view = replica?.isLive ? replica.view : undefined
  if (replica === undefined || view === undefined) return
  if (findLeader(view, poll) === null) {
    if (isChosen(operation, view, poll)) return await recoverCopy(operation)
    if (!replica.record.isRolledBack || !awaitsIntactReplicas(view, poll)) return
    // This poll loads them, and the next one finds their leader, or that they cannot elect one.
    await replicas.poll(name, { isBrief: true })
    replica.needsPoll = true
    return
  }
  // A second move would make the recovered replica give up on the other members.
  const isRecovering = latestView(view, poll).voters.length === 1
  if (isRecovering && pendingMoves(view, poll).some(({ members }) => members?.includes(context.id)))
    return
  await replicas.change(name, async ({ record }) => {
    const rebuild = { identity: identityOf(view), move: { to: context.id } }
    if (record.isRolledBack === true && JSON.stringify(record.rebuild) !== JSON.stringify(rebuild))
      await replica.save({ ...record, rebuild })
  })
}

/** Whether a replica that is not rolled back must start or campaign before the rebuild can continue. */
function awaitsIntactReplicas(own: View, poll: Poll): boolean {
  // An old copy yields to a recovered group only once that group has a leader.
  const live = [...poll.values()].flatMap((report) => liveView(report) ?? [])
  const views = [own, ...live.filter((other) => isSuperseded(own, other))]
  return views.some((view) => {
    const intact = survivorsOf(view, poll).filter(({ report }) => isElecting(report))
    const canElect = isQuorum(latestView(view, poll), (id) => intact.some((each) => each.id === id))
    return canElect || (intact.length > 0 && silentIn(poll).length === 0)
  })
}

/** Returns the moves that the processes have yet to make for the rebuild of a group. */
function pendingMoves(view: View, poll: Poll): readonly Move[] {
  const rebuilds = [...poll.values()].flatMap((report) => report?.rebuild ?? [])
  return rebuilds.flatMap(({ identity, move }) => (hasIdentity(view, identity) ? move : []))
}

/** An interrupted rebuild may have removed members that it has not added again. */
function membersToRestore(view: View, poll: Poll): readonly NodeId[] {
  const moves = pendingMoves(view, poll)
  const earlier = view.voters.length === 1 && moves.find(({ members }) => members)?.members
  return [
    ...new Set([
      ...(earlier || view.voters.map(processOf)),
      ...moves.flatMap(({ to }) => to ?? []),
    ]),
  ]
}

/** Whether the group has a rolled-back replica, and must be recovered on this process. */
function isChosen<Group extends HostedGroup>(
  { context }: Operation<Group>,
  own: View,
  poll: Poll,
): boolean {
  const survivors = survivorsOf(own, poll)
  if (silentIn(poll).length > 0 || !survivors.some(({ report }) => report.isRolledBack))
    return false
  if (survivors.toSorted(byPreference)[0]?.process !== context.id) return false
  const isContested = [...poll].some(([id, report]) => {
    const view = liveView(report)
    return id !== context.id && (report?.claims !== undefined || (view && isSuperseded(own, view)))
  })
  return !isContested && findObstacle(context.id, own, poll) === null
}

/** Among equal logs, a voter may have been recovered before, and know the members to restore. */
function byPreference(a: Survivor, b: Survivor): number {
  if (isAhead(a.view, b.view) || isAhead(b.view, a.view)) return isAhead(a.view, b.view) ? -1 : 1
  const isVoter = ({ id, view }: Survivor): number => Number(view.voters.includes(id))
  return isVoter(b) - isVoter(a) || (a.process < b.process ? -1 : 1)
}

async function recoverCopy<Group extends HostedGroup>(operation: Operation<Group>): Promise<void> {
  const { context, replicas, name } = operation
  using _ = replicas.claim(name, 'recover')
  const others = await replicas.poll(name)
  await replicas.change(name, async (replica) => {
    await replica.readLog()
    const { id, view, record } = replica
    const poll = new Map(others).set(context.id, replicas.reportOn(name))
    if (view === undefined || !replica.isLive || !isChosen(operation, view, poll)) return
    // No copy has any entry, so nothing is left of the group.
    if (view.index === 0) return await replica.discard(asRemoved(record))
    const members = membersToRestore(view, poll)
    const peers = [context.self(), ...context.peers()]
    await replica.recover(
      (storage) => recoverAlone(context, withMembership(storage, view, peers), { id }),
      { members },
    )
  })
}

/**
 * A recovery needs the state machine's files only for the membership at the start of the log. The host
 * cannot open them, but its record has that membership.
 */
function withMembership(storage: Storage, view: View, peers: readonly Peer[]): Storage {
  const toPeer = (id: string): Peer => ({
    id,
    address: peers.find((peer) => processOf(peer.id) === processOf(id))?.address ?? '',
  })
  return wrapStorage(storage, {
    async load() {
      const stored = await storage.load()
      const { compacted: position, snapshot } = stored
      if (position.index <= (snapshot?.position.index ?? 0)) return stored
      const membership = bootstrapMembership(view.replicas.map(toPeer))
      return { ...stored, snapshot: { position, membership, membershipIndex: position.index } }
    },
  })
}

/** Makes the move in the replica's record, and clears it unless it must be retried. */
export async function finishRebuild<Group extends HostedGroup>(
  operation: Operation<Group>,
  replica: Replica<Group>,
  moves: Moves<Group>,
): Promise<void> {
  const { context, replicas, name } = operation
  const { rebuild } = replica.record
  // A recovered group that is rolled back again keeps its move for the next recovery.
  if (rebuild === undefined || (rebuild.move.members && replica.record.isRolledBack)) return
  const { identity, move } = rebuild
  const members = move.members?.filter((id) => context.peers().some((peer) => peer.id === id))
  // Once the recovered replica is not the only voter, the application decides on the members.
  const isNeeded =
    members === undefined || (members.length > 0 && replica.view?.voters.length === 1)
  try {
    if (isNeeded) await moves.request(operation, members ? { members } : move, identity)
  } catch (error) {
    if (!(error instanceof RaftError)) throw error
    // `status().rollback` shows a move that is being retried.
    if (error.code !== 'MEMBERSHIP_CHANGE_REFUSED') return
    if (!(error instanceof ObsoleteMoveError))
      return context.warn(
        inGroup(
          name,
          `its members were not restored after the rollback, and the host retries: ${error.message}`,
        ),
        'HOST_ROLLED_BACK',
      )
  }
  await replicas.change(name, async (current) => {
    if (current.record.rebuild === rebuild)
      await current.save({ ...current.record, rebuild: undefined })
  })
}
