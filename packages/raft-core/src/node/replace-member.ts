import { RaftError } from '../errors.ts'
import type { NodeOptions } from '../options.ts'
import type { Raft } from '../protocol/raft.ts'
import type { Membership, MembershipChange, NodeId, Peer } from '../types.ts'
import type { Waiting } from './requests.ts'
import type { Turns } from './turns.ts'

export interface Replacement {
  /** The member to remove. */
  readonly old: NodeId
  /** The new member: a node that was never a member, or is a learner already. */
  readonly replacement: Peer
}

interface Access {
  readonly raft: Raft
  readonly turns: Turns
  readonly options: Pick<NodeOptions, 'requestTimeoutTicks'>
  readonly change: (changes: readonly MembershipChange[]) => Promise<Membership>
}

/**
 * Replaces a member without reducing the number of voters: the new node is a learner first, and
 * when it has caught up (thesis 4.2.1), however long that takes, one joint change promotes it and
 * removes the old member. If the call ends early, the completed steps stay, and a repeated call
 * resumes.
 */
export async function replaceMember(
  { old, replacement }: Replacement,
  { raft, turns, options, change }: Access,
  { signal }: Waiting,
): Promise<Membership> {
  const { id } = replacement
  const isMember = (who: NodeId): boolean => raft.membership.peers.some((peer) => peer.id === who)
  if (isMember(id) && !isMember(old)) return raft.membership
  if (!isMember(old)) throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', `${old} is not a member`)
  const { term } = raft
  if (!isMember(id)) await change([{ type: 'add-learner', peer: replacement }])
  await turns.eventually(() => {
    const { leader } = raft
    if (raft.role !== 'leader' || raft.term !== term)
      throw new RaftError('OUTCOME_UNKNOWN', `leadership changed before ${id} had caught up`, {
        leader,
      })
    if (raft.hasCaughtUp(id)) return true
    // Catching up has no timeout, but the new member must keep replying.
    const silentTicks = raft.peers.find((peer) => peer.id === id)?.silentTicks ?? Infinity
    if (silentTicks >= options.requestTimeoutTicks)
      throw new RaftError('OUTCOME_UNKNOWN', `${id} did not reply within the request timeout`, {
        leader,
      })
    return null
  }, signal)
  const { voters, learners } = raft.membership
  const promotion: readonly MembershipChange[] =
    voters.includes(old) && learners.includes(id) ? [{ type: 'promote-learner', id }] : []
  return change([...promotion, { type: 'remove', id: old }])
}
