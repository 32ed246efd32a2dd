/** The questions that the rules of healing and of rollouts ask of a roster. */
import type { Settings } from '../options.ts'
import type { Roster, Standing } from './roster.ts'

type Timing = Pick<Settings, 'electionMs' | 'node'>

export function listVoters(roster: Roster): Roster {
  return roster.filter(({ isVoter }) => isVoter)
}

/** The learners that could vote. One at the address of a voter replaces it: two votes there would count as one. */
export function listCandidates(roster: Roster): Roster {
  return roster.filter(
    (member) =>
      !member.isVoter &&
      (member.isResponsive || (member.isReceivingSnapshot && member.stalledMs === 0)) &&
      !isClosing(member) &&
      !isBesideVoter(member, roster),
  )
}

export function hasMajority(voters: Roster): boolean {
  return 2 * voters.filter(({ isResponsive }) => isResponsive).length > voters.length
}

export function isReady(member: Standing): boolean {
  return !member.isVoter && member.isPrompt && member.isCaughtUp && !isClosing(member)
}

/** It has been silent for `ms`, or another member replies at its address. */
export function isGone(member: Standing, ms: number, roster: Roster, timing: Timing): boolean {
  if (isSilent(member, ms)) return true
  return (
    isSilent(member, timing.electionMs) &&
    roster.some(({ address, isResponsive }) => isResponsive && address === member.address)
  )
}

/**
 * The voter has answered since the member began to start, serve or close. One that ended just before
 * that still looks responsive.
 */
export function hasOutlasted(voter: Standing, { phaseMs }: Standing, { node }: Timing): boolean {
  return voter.isResponsive && voter.silentMs + node.tickMs <= phaseMs
}

export function isSilent({ isReceivingSnapshot, silentMs }: Standing, ms: number): boolean {
  return !isReceivingSnapshot && silentMs >= ms
}

export function isBesideVoter(learner: Standing, roster: Roster): boolean {
  return roster.some(({ isVoter, address }) => isVoter && address === learner.address)
}

export function isUnheard({ isResponsive, sender }: Standing): boolean {
  return isResponsive && sender === undefined
}

export function isClosing({ phase }: Standing): boolean {
  return phase === 'closing'
}

export function isPreferred({ sender }: Standing): boolean {
  return sender?.isPreferred === true
}

export function priorityOf({ sender }: Standing): number {
  return sender?.leaderPriority ?? 1
}
