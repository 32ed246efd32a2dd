/** The membership changes of a leader, as functions of its status. */
import type {
  Membership,
  MembershipChange,
  NodeId,
  NodeStatus,
  PeerProgress,
} from '@coracle/raft-core'
import type { Settings } from '../options.ts'
import { MAX_MEMBERS, type Request } from './messages.ts'

type Policy = Pick<
  Settings,
  'address' | 'voters' | 'replaceAfterMs' | 'removeAfterMs' | 'electionMs' | 'node'
>

/** Steps that take effect together; empty if there is nothing to do. */
type Changes = readonly MembershipChange[]

/**
 * The next repair. Silence never reduces the number of voters: in a partition, that would leave the
 * data on ever fewer disks.
 */
export function nextRepair(status: NodeStatus, policy: Policy): Changes {
  const voters = status.peers.filter(({ part }) => part === 'voter')
  const learners = status.peers.filter(({ part }) => part === 'learner')
  const ready = readyLearners(status, policy)
  const isSilent = (peer: PeerProgress, ms: number): boolean =>
    peer.snapshot === null && silentMs(peer, policy) >= ms
  const successorOf = (peer: PeerProgress, among: readonly NodeId[]): NodeId | undefined =>
    isSilent(peer, policy.electionMs)
      ? among.find((id) => sharesAddress(status.membership, id, peer.id))
      : undefined

  // Another member replies at the address of this voter: its disk was lost.
  for (const voter of voters) {
    const successor = successorOf(voter, ready)
    if (successor !== undefined) return [promote(successor), { type: 'remove', id: voter.id }]
  }
  const responsive = responsiveMembers(status, policy)
  const isGone = (peer: PeerProgress, ms: number): boolean =>
    isSilent(peer, ms) || successorOf(peer, responsive) !== undefined
  // A learner at the address of a voter waits to replace it: two votes there would count as one.
  const spare = ready.find(
    (id) => !voters.some((voter) => sharesAddress(status.membership, id, voter.id)),
  )
  if (spare !== undefined) {
    const dead = voters.find((voter) => isGone(voter, policy.replaceAfterMs))
    // Demoted, not removed, so that it can return with its data.
    if (dead !== undefined) return [promote(spare), { type: 'demote-voter', id: dead.id }]
    if (status.membership.voters.length < policy.voters) return [promote(spare)]
  }
  const gone = learners.find((learner) => isGone(learner, policy.removeAfterMs))
  return gone === undefined ? [] : [{ type: 'remove', id: gone.id }]
}

/** The change that a request asks for, if it is still needed and is safe now. */
export function requestedChange(
  { type, peer }: Request,
  status: NodeStatus,
  policy: Policy,
): Changes {
  const known = status.membership.peers.find(({ id }) => id === peer.id)
  const hasRoom = status.membership.peers.length < MAX_MEMBERS
  if (known === undefined) return type === 'join' && hasRoom ? [{ type: 'add-learner', peer }] : []
  if (type === 'remove') return removal(peer.id, status, policy)
  return known.address === peer.address ? [] : [{ type: 'move', peer }]
}

/**
 * Whether the member has its final part and address. Until then the cluster tolerates fewer failures than it
 * seems to, so a rollout must not continue.
 */
export function isSettled(status: NodeStatus, policy: Policy): boolean {
  const { id, membership, membershipIndex, commitIndex } = status
  const { voters, learners, outgoing, peers } = membership
  if (membershipIndex > commitIndex || outgoing.length > 0) return false
  if (!peers.some((peer) => peer.id === id && peer.address === policy.address)) return false
  if (!learners.includes(id)) return voters.includes(id)
  return (
    voters.length >= policy.voters && !voters.some((voter) => sharesAddress(membership, id, voter))
  )
}

/** Whether the member votes, knows a leader, and as the leader hears from all others. */
export function isInTouch(status: NodeStatus, policy: Policy): boolean {
  const { id, leader, membership, peers } = status
  if (leader === null || !membership.voters.includes(id)) return false
  return peers.every((peer) => isResponsive(peer, policy))
}

/** A voter leaves only if a majority of the remaining ones replies: they must commit its removal. */
function removal(id: NodeId, status: NodeStatus, policy: Policy): Changes {
  const { voters } = status.membership
  if (!voters.includes(id)) return [{ type: 'remove', id }]
  const successors = readyLearners(status, policy).slice(0, voters.length > policy.voters ? 0 : 1)
  const remaining = [...voters.filter((voter) => voter !== id), ...successors]
  const responsive = responsiveMembers(status, policy).filter((each) => remaining.includes(each))
  if (2 * responsive.length <= remaining.length) return []
  return [...successors.map(promote), { type: 'remove', id }]
}

/** The learners that have caught up (thesis 4.2.1). */
function readyLearners(status: NodeStatus, policy: Policy): readonly NodeId[] {
  const least = Math.max(status.membershipIndex, status.lastIndex - policy.node.maxPromotionLag)
  return status.peers
    .filter(
      (peer) => peer.part === 'learner' && peer.matchIndex >= least && isResponsive(peer, policy),
    )
    .map(({ id }) => id)
}

function responsiveMembers(status: NodeStatus, policy: Policy): readonly NodeId[] {
  return [status, ...status.peers.filter((peer) => isResponsive(peer, policy))].map(({ id }) => id)
}

/** A new leader counts silence from its election, so only an acknowledged entry proves a reply. */
function isResponsive(peer: PeerProgress, policy: Policy): boolean {
  return peer.matchIndex > 0 && silentMs(peer, policy) < policy.electionMs
}

function silentMs({ silentTicks }: PeerProgress, { node }: Policy): number {
  return silentTicks * node.tickMs
}

function sharesAddress({ peers }: Membership, ...ids: readonly [NodeId, NodeId]): boolean {
  const [one, other] = peers.filter(({ id }) => ids.includes(id))
  return other !== undefined && one?.address === other.address
}

function promote(id: NodeId): MembershipChange {
  return { type: 'promote-learner', id }
}
