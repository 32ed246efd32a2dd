/**
 * Adds and replaces members. A new node first joins as a learner, so that it does not delay commits
 * while it catches up (thesis 4.2.1). If an operation fails, its completed steps are not rolled
 * back. Retrying the operation performs the remaining steps.
 */
import { RaftError } from '../../errors.ts'
import type { NodeOptions } from '../../options.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { Membership, MembershipChange, NodeId, Peer } from '../../types.ts'
import type { Waiting } from '../requests.ts'
import type { Ticker } from '../scheduling/ticker.ts'
import type { Scheduler } from '../scheduling/scheduler.ts'

export interface Replacement {
  /** The member to remove. */
  readonly old: NodeId
  /** The new member. It must be either a new node or an existing learner. */
  readonly replacement: Peer
}

export interface NodeContext {
  readonly raft: Raft
  readonly scheduler: Scheduler
  readonly ticker: Ticker
  readonly options: Pick<NodeOptions, 'requestTimeoutTicks' | 'electionTicks'>
  readonly change: (changes: readonly MembershipChange[]) => Promise<Membership>
}

export async function addMember(
  peer: Peer,
  access: NodeContext,
  waiting: Waiting,
): Promise<Membership> {
  const { id } = peer
  const { membership } = access.raft
  checkNewMember(peer, access.raft)
  if (membership.voters.includes(id)) return membership
  return changeAfterCatchUp(peer, () => [{ type: 'promote-learner', id }], access, waiting)
}

/**
 * Promotes the new member and removes the old member in one joint consensus change, so that the
 * number of voters never drops.
 */
export async function replaceMember(
  { old, replacement }: Replacement,
  access: NodeContext,
  waiting: Waiting,
): Promise<Membership> {
  const { id } = replacement
  const { raft } = access
  const { membership } = raft
  const wasRemoved = membership.removed.some((peer) => peer.id === old)
  if (id === old) refuse(`${old} cannot replace itself: start the new node with a new id`)
  if (wasRemoved && membership.voters.includes(id)) return membership
  checkNewMember(replacement, raft)
  // The membership does not record whether a removed member was a voter.
  if (wasRemoved) refuse(`${old} was already removed: call addMember to make ${id} a voter`)
  if (!isMember(raft, old)) refuse(`${old} is not a member`)
  if (membership.voters.includes(id))
    refuse(`${id} is already a voter: replace ${old} with a new node, or remove it`)
  const isVoter = membership.voters.includes(old)
  // Another caller may complete a step while the new member catches up.
  const plan = ({ learners }: Membership): readonly MembershipChange[] => [
    ...(isVoter && learners.includes(id) ? [{ type: 'promote-learner', id } as const] : []),
    ...(isMember(raft, old) ? [{ type: 'remove', id: old } as const] : []),
  ]
  return changeAfterCatchUp(replacement, plan, access, waiting)
}

/** Throws unless this node can start to add `peer`, which may already be a member. */
function checkNewMember({ id, address }: Peer, raft: Raft): void {
  const { role, leader, membership, membershipIndex, commitIndex } = raft
  if (role !== 'leader')
    throw new RaftError('NOT_LEADER', 'only the leader can add a member', { leader })
  const existing = membership.peers.find((member) => member.id === id)
  if (existing !== undefined && existing.address !== address)
    refuse(`${id} is already a member at ${existing.address}: move it, or use another id`)
  // Check for a pending membership change even if the node is already a voter, because its
  // promotion may not be committed yet.
  if (membershipIndex > commitIndex || membership.outgoing.length > 0)
    throw new RaftError('MEMBERSHIP_CHANGE_PENDING', 'another membership change is in progress', {
      leader,
    })
}

function refuse(why: string): never {
  throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', why)
}

/**
 * Adds `peer` as a learner if it is not a member, and waits for it to catch up. Then applies the
 * membership changes that `plan` returns.
 */
async function changeAfterCatchUp(
  peer: Peer,
  plan: (current: Membership) => readonly MembershipChange[],
  access: NodeContext,
  { signal }: Waiting,
): Promise<Membership> {
  const { raft, scheduler, change } = access
  const poll = trackCatchUp(peer.id, access)
  if (!isMember(raft, peer.id)) await change([{ type: 'add-learner', peer }])
  for (;;) {
    await scheduler.waitFor(poll, signal)
    // The leader keeps replicating to a removed learner for a while, so it may have caught up.
    if (!isMember(raft, peer.id)) refuse(`${peer.id} was removed while it was catching up`)
    const changes = plan(raft.membership)
    if (changes.length === 0) return raft.membership
    try {
      return await change(changes)
    } catch (error) {
      // Retry if the promotion was rejected. Under load, the learner can fall behind again just
      // before it is promoted.
      const isRejected = error instanceof RaftError && error.code === 'MEMBERSHIP_CHANGE_REFUSED'
      const isPromotion = changes.some(({ type }) => type === 'promote-learner')
      if (!isRejected || !isPromotion || !raft.membership.learners.includes(peer.id)) throw error
    }
  }
}

/**
 * Returns a function for polling a learner's progress. The function returns true once the learner
 * has caught up, and null before that. It throws if the learner stops responding.
 */
function trackCatchUp(id: NodeId, { raft, options, ticker }: NodeContext): () => true | null {
  const { term, lastIndex } = raft
  const startTick = ticker.now
  const unknown = (reason: string): RaftError =>
    new RaftError('OUTCOME_UNKNOWN', reason, { leader: raft.leader })
  return () => {
    if (raft.role !== 'leader' || raft.term !== term)
      throw unknown(`leadership changed before ${id} had caught up`)
    const progress = raft.peers.find((peer) => peer.id === id)
    if (progress === undefined) throw unknown(`${id} is no longer a peer of the leader`)
    // The index reveals a disk that stalled just before this call.
    if (progress.isCaughtUp && progress.matchIndex >= lastIndex) return true
    // Count the learner's downtime only from the start of this call, so that each retry gets the
    // full timeout.
    if (Math.min(progress.silentTicks, ticker.now - startTick) < options.requestTimeoutTicks)
      return null
    throw unknown(
      raft.foreignNodes.has(id)
        ? `${id} belongs to another cluster, and was not promoted: remove it, and add a node with empty storage`
        : `${id} did not reply within the request timeout, and was not promoted: start it and retry, or remove it. ` +
            'If it is running, check its address and certificate',
    )
  }
}

export function isMember(raft: Raft, id: NodeId): boolean {
  return raft.membership.peers.some((peer) => peer.id === id)
}
