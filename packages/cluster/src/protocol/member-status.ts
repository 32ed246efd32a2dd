/** Helpers for filtering and testing member status, used by `healing.ts` and `rollout.ts`. */
import type { Settings } from '../options.ts'
import type { Roster, MemberStatus } from './roster.ts'

type Timing = Pick<Settings, 'electionMs' | 'node'>

export function listVoters(roster: Roster): Roster {
  return roster.filter(({ isVoter }) => isVoter)
}

/**
 * Lists learners eligible for promotion. A learner with the same address as a voter is excluded,
 * because it is reserved as that voter's replacement.
 */
export function listCandidates(roster: Roster): Roster {
  return roster.filter(
    (member) =>
      !member.isVoter &&
      (member.isResponsive || (member.isReceivingSnapshot && member.stalledMs === 0)) &&
      !isClosing(member) &&
      !sharesVoterAddress(member, roster),
  )
}

export function hasMajority(voters: Roster): boolean {
  return 2 * voters.filter(({ isResponsive }) => isResponsive).length > voters.length
}

export function isReady(member: MemberStatus): boolean {
  return !member.isVoter && member.isPrompt && member.isCaughtUp && !isClosing(member)
}

/**
 * True if the member has been unresponsive for `ms`, or another member has taken over its address.
 */
export function isGone(member: MemberStatus, ms: number, roster: Roster, timing: Timing): boolean {
  if (isSilent(member, ms)) return true
  return (
    isSilent(member, timing.electionMs) &&
    roster.some(({ address, isResponsive }) => isResponsive && address === member.address)
  )
}

/**
 * Checks whether `voter` has responded since the second member entered its current lifecycle phase,
 * for example since it began shutting down. This is stricter than `isResponsive`, which stays true
 * briefly after a voter exits.
 */
export function hasRespondedSince(
  voter: MemberStatus,
  { phaseMs }: MemberStatus,
  { node }: Timing,
): boolean {
  return voter.isResponsive && voter.silentMs + node.tickMs <= phaseMs
}

export function isSilent({ isReceivingSnapshot, silentMs }: MemberStatus, ms: number): boolean {
  return !isReceivingSnapshot && silentMs >= ms
}

export function sharesVoterAddress(learner: MemberStatus, roster: Roster): boolean {
  return roster.some(({ isVoter, address }) => isVoter && address === learner.address)
}

export function isUnprobed({ isResponsive, sender }: MemberStatus): boolean {
  return isResponsive && sender === undefined
}

export function isClosing({ phase }: MemberStatus): boolean {
  return phase === 'closing'
}

export function isPreferred({ sender }: MemberStatus): boolean {
  return sender?.isPreferred === true
}

export function priorityOf({ sender }: MemberStatus): number {
  return sender?.leaderPriority ?? 1
}
