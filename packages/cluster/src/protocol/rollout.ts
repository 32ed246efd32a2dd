/**
 * Decides when a member may finish starting or shutting down. Delaying these steps keeps a rolling
 * restart from moving on to the next member while fault tolerance is reduced.
 */
import type { NodeId } from '@coracle/raft-core'
import { DEFAULT_VOTERS } from '../options.ts'
import { nextRepair, type Policy } from './healing.ts'
import type { Roster, MemberStatus } from './roster.ts'
import {
  hasMajority,
  hasRespondedSince,
  sharesVoterAddress,
  isClosing,
  isUnprobed,
  listCandidates,
  listVoters,
} from './member-status.ts'

/**
 * The reason that the leader gives for delaying a voter's shutdown while its replacement catches
 * up. This string is part of the wire protocol and must not change.
 */
export const SUCCESSOR = 'another member to take its vote'

export function awaitedInRollout(id: NodeId, roster: Roster, policy: Policy): string | undefined {
  const member = roster.find((each) => each.id === id)
  if (member === undefined) return undefined
  return (isClosing(member) ? awaitedByClose : awaitedByStart)(member, roster, policy)
}

function awaitedByClose(member: MemberStatus, roster: Roster, policy: Policy): string | undefined {
  if (!member.isVoter) return undefined
  if (listCandidates(roster).length > 0 || isNext('demote-voter', roster, policy)) return SUCCESSOR
  const voters = listVoters(roster)
  // An unresponsive member may still be running. It may not have had time to respond to a new
  // leader, or the leader itself may be partitioned from the majority.
  const mayRun = (each: MemberStatus): boolean =>
    !each.isResponsive && (each.silentMs < policy.electionMs || !hasMajority(voters))
  if (roster.some((each) => !each.isVoter && !isClosing(each) && mayRun(each)))
    return 'a learner to respond'
  const others = voters.filter((voter) => !isClosing(voter))
  const mayShrink = voters.length > DEFAULT_VOTERS && others.length + 1 >= DEFAULT_VOTERS
  const answering = others.filter((voter) => hasRespondedSince(voter, member, policy))
  return mayShrink && 2 * answering.length <= voters.length
    ? 'a majority of the other voters to respond'
    : undefined
}

function awaitedByStart(member: MemberStatus, roster: Roster, policy: Policy): string | undefined {
  if (member.isVoter) return undefined
  if (!member.isCaughtUp || !member.isPrompt) return 'its log to catch up with the leader'
  if (isNext('promote-learner', roster, policy) || sharesVoterAddress(member, roster))
    return 'its promotion'
  if (roster.some(isUnprobed)) return 'the leader to fetch the options of all members'
  return listVoters(roster).every((voter) => hasRespondedSince(voter, member, policy))
    ? undefined
    : 'an unresponsive voter to respond or be replaced'
}

function isNext(type: 'promote-learner' | 'demote-voter', roster: Roster, policy: Policy): boolean {
  return nextRepair(roster, policy).some((change) => change.type === type)
}
