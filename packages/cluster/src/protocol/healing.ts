/** The membership changes of a leader, as functions of its roster. */
import type { MembershipChange, NodeId } from '@coracle/raft-core'
import { DEFAULT_VOTERS, type Settings } from '../options.ts'
import { MAX_MEMBERS, type Request } from './messages.ts'
import type { Roster, Standing } from './roster.ts'

export interface Policy extends Pick<
  Settings,
  'founders' | 'replaceAfterMs' | 'removeAfterMs' | 'electionMs' | 'node'
> {
  /** For how long the leader has seen exactly two voters. */
  readonly twoVotersMs: number
}

/** Steps that take effect together; empty if there is nothing to do. */
export type Changes = readonly MembershipChange[]

/** While a member waits to start, a voter loses its vote after this many election timeouts of silence. */
const ROLLOUT_TIMEOUTS = 2

/** In the order of their urgency. */
const REPAIRS: readonly ((roster: Roster, policy: Policy) => Changes)[] = [
  replaceLostDisk,
  replaceAbsentVoter,
  keepMajorityAfterClose,
  grow,
  shrink,
  leaveTwoVoters,
  returnVoteToPreferred,
  removeAbsentLearner,
]

/**
 * The next repair. Silence alone never reduces the number of voters: in a partition, that would leave
 * the data on ever fewer disks.
 */
export function nextRepair(roster: Roster, policy: Policy): Changes {
  for (const repair of REPAIRS) {
    const changes = repair(roster, policy)
    if (changes.length > 0) return changes
  }
  return []
}

/** The change that a request asks for, if it is still needed and is safe now. */
export function requestedChange({ type, peer }: Request, roster: Roster): Changes {
  const known = roster.find(({ id }) => id === peer.id)
  if (known === undefined)
    return type === 'join' && roster.length < MAX_MEMBERS ? [{ type: 'add-learner', peer }] : []
  if (type === 'remove') return removal(known, roster)
  // Only a member that has asked at its old address announces a new one.
  return type === 'announce' && known.address !== peer.address ? [{ type: 'move', peer }] : []
}

/**
 * What a member must wait for before it completes its start or its close. Until then the cluster
 * tolerates fewer failures than it could, so a rollout must not continue.
 */
export function awaitedInRollout(id: NodeId, roster: Roster, policy: Policy): string | undefined {
  const member = roster.find((each) => each.id === id)
  if (member === undefined) return undefined
  const repairs = nextRepair(roster, policy).map(({ type }) => type)
  const hasAnswered = (voter: Standing): boolean => hasOutlasted(voter, member, policy)
  if (member.phase === 'closing') {
    if (!member.isVoter) return undefined
    const isDue = listCandidates(roster).length > 0 || repairs.includes('demote-voter')
    if (isDue) return 'another member to take its vote'
    // A leader that was just elected does not know yet which learners run, and which voters are gone.
    const mayRun = (each: Standing): boolean =>
      !each.isResponsive && each.silentMs < policy.electionMs
    if (roster.some((each) => !each.isVoter && !isClosing(each) && mayRun(each)))
      return 'a learner to answer'
    const voters = listVoters(roster)
    const others = voters.filter((voter) => !isClosing(voter))
    const mayShrink = voters.length > DEFAULT_VOTERS && others.length + 1 >= DEFAULT_VOTERS
    const keepsMajority = 2 * others.filter(hasAnswered).length > voters.length
    return mayShrink && !keepsMajority ? 'a majority of the other voters to answer' : undefined
  }
  if (member.isVoter) return undefined
  if (!member.isCaughtUp || !member.isPrompt) return 'the log of the leader'
  if (repairs.includes('promote-learner') || isBesideVoter(member, roster)) return 'its promotion'
  if (roster.some(isUnheard)) return 'the leader to ask all members for their options'
  return listVoters(roster).every(hasAnswered)
    ? undefined
    : 'a voter to answer, or to lose its vote'
}

/** Another member replies at the address of a voter. */
function replaceLostDisk(roster: Roster, { electionMs }: Policy): Changes {
  for (const voter of listVoters(roster).filter((each) => isSilent(each, electionMs))) {
    const successor = roster.find((each) => isReady(each) && each.address === voter.address)
    if (successor !== undefined) return [promote(successor), { type: 'remove', id: voter.id }]
  }
  return []
}

/** The voter is demoted, not removed, so that it can return with its data. */
function replaceAbsentVoter(roster: Roster, policy: Policy): Changes {
  const spares = listSpares(roster)
  const rolloutMs = spares.some(({ phase }) => phase === 'starting')
    ? ROLLOUT_TIMEOUTS * policy.electionMs
    : Infinity
  const patienceMs = Math.min(policy.replaceAfterMs, rolloutMs)
  const voters = listVoters(roster)
  const absent =
    voters.find((voter) => isGone(voter, patienceMs, roster, policy)) ?? voters.find(isClosing)
  const [spare] = spares
  return absent === undefined || spare === undefined ? [] : [promote(spare), demote(absent)]
}

/**
 * After a cluster was scaled down, its departed voters still count. Before a close that would cost
 * the majority, they lose their votes.
 */
function keepMajorityAfterClose(roster: Roster): Changes {
  const voters = listVoters(roster)
  const staying = voters.filter((voter) => voter.isResponsive && !isClosing(voter))
  const [closing] = voters
    .filter((voter) => voter.isPrompt && isClosing(voter))
    .sort((a, b) => a.phaseMs - b.phaseMs)
  if (closing === undefined || 2 * staying.length > voters.length) return []
  const kept = [...staying, closing]
  if (kept.length < DEFAULT_VOTERS || 2 * kept.length <= voters.length) return []
  return voters.filter((voter) => !kept.includes(voter)).map(demote)
}

/** From one voter to three in one step: with two, the loss of either would stop the cluster. */
function grow(roster: Roster, policy: Policy): Changes {
  const { length } = listVoters(roster)
  const promoted = listSpares(roster).slice(0, Math.max(0, wantedVoters(roster) - length))
  if (length + promoted.length === 2 && !mayRestAtTwo(roster, policy)) return []
  return promoted.map(promote)
}

function shrink(roster: Roster): Changes {
  const voters = listVoters(roster)
  if (voters.length <= Math.max(DEFAULT_VOTERS, wantedVoters(roster))) return []
  const [surplus, ...remaining] = sortByExpendability(voters)
  return surplus !== undefined && hasMajority(remaining) ? [demote(surplus)] : []
}

/** One voter with a learner survives the loss of that learner, and the restart of either. */
function leaveTwoVoters(roster: Roster, policy: Policy): Changes {
  const [surplus, other, ...more] = sortByExpendability(listVoters(roster))
  if (surplus === undefined || other === undefined || more.length > 0) return []
  if (policy.twoVotersMs < policy.replaceAfterMs || mayRestAtTwo(roster, policy)) return []
  const isQuiet = surplus.isPrompt && other.isPrompt && listCandidates(roster).length === 0
  return isQuiet ? [demote(surplus)] : []
}

/** Otherwise votes would drift to the members that are the first to go when a cluster is scaled down. */
function returnVoteToPreferred(roster: Roster, policy: Policy): Changes {
  const voters = listVoters(roster)
  const spare = listSpares(roster).find(isPreferred)
  const holder = sortByExpendability(voters).find(({ sender }) => sender?.isPreferred === false)
  if (spare === undefined || holder === undefined) return []
  // The spare may be the successor of a voter that has just ended, and must then take that vote.
  const isWhole = voters.every((voter) => hasOutlasted(voter, spare, policy))
  return isWhole ? [promote(spare), demote(holder)] : []
}

function removeAbsentLearner(roster: Roster, policy: Policy): Changes {
  const gone = roster.find(
    (member) => !member.isVoter && isGone(member, policy.removeAfterMs, roster, policy),
  )
  return gone === undefined ? [] : [{ type: 'remove', id: gone.id }]
}

/** A voter leaves only if a majority of the remaining ones replies: they must commit its removal. */
function removal(member: Standing, roster: Roster): Changes {
  const { id } = member
  if (!member.isVoter) return [{ type: 'remove', id }]
  const others = listVoters(roster).filter((voter) => voter !== member)
  const successors = roster
    .filter((each) => isReady(each) && !isBesideVoter(each, others))
    .slice(0, others.length < wantedVoters(roster) ? 1 : 0)
  if (!hasMajority([...others, ...successors])) return []
  return [...successors.map(promote), { type: 'remove', id }]
}

/**
 * The number of voters is a fact of the cluster. It stays while it lies between the least and the
 * most that the running members ask for, so options that differ during a rollout change nothing.
 */
function wantedVoters(roster: Roster): number {
  const { length } = listVoters(roster)
  if (roster.some(isUnheard)) return length
  const wishes = roster.flatMap((member) =>
    member.isResponsive && !isClosing(member) ? (member.sender?.voters ?? []) : [],
  )
  if (wishes.length === 0) return Math.max(length, DEFAULT_VOTERS)
  return Math.min(Math.max(length, Math.min(...wishes)), Math.max(...wishes))
}

/** Two voters were asked for, or the start of a member of release 0.2 would wait for its vote. */
function mayRestAtTwo(roster: Roster, { founders }: Policy): boolean {
  return (
    founders.length === 2 ||
    roster.some(
      ({ isResponsive, sender }) => isResponsive && (sender === null || sender?.voters === 2),
    )
  )
}

function listVoters(roster: Roster): Roster {
  return roster.filter(({ isVoter }) => isVoter)
}

/** The learners that could vote. One at the address of a voter replaces it: two votes there would count as one. */
function listCandidates(roster: Roster): Roster {
  return roster.filter(
    (member) =>
      !member.isVoter &&
      member.isResponsive &&
      !isClosing(member) &&
      !isBesideVoter(member, roster),
  )
}

/** The learners that can be promoted now, the preferred ones first. */
function listSpares(roster: Roster): Roster {
  return listCandidates(roster)
    .filter(isReady)
    .sort((a, b) => Number(isPreferred(b)) - Number(isPreferred(a)))
}

/** The silent first, then those that are not preferred; the leader last among its equals. */
function sortByExpendability(voters: Roster): Roster {
  const worth = (voter: Standing): number =>
    4 * Number(voter.isResponsive && !isClosing(voter)) +
    2 * Number(isPreferred(voter)) +
    Number(voter.isLeader)
  return voters.toSorted((a, b) => worth(a) - worth(b))
}

function hasMajority(voters: Roster): boolean {
  return 2 * voters.filter(({ isResponsive }) => isResponsive).length > voters.length
}

function isReady(member: Standing): boolean {
  return !member.isVoter && member.isPrompt && member.isCaughtUp && !isClosing(member)
}

/** It has been silent for `ms`, or another member replies at its address. */
function isGone(member: Standing, ms: number, roster: Roster, { electionMs }: Policy): boolean {
  if (isSilent(member, ms)) return true
  return (
    isSilent(member, electionMs) &&
    roster.some(({ address, isResponsive }) => isResponsive && address === member.address)
  )
}

/**
 * The voter has answered since the member began to start, serve or close. One that ended just before
 * that still looks responsive.
 */
function hasOutlasted(voter: Standing, { phaseMs }: Standing, { node }: Policy): boolean {
  return voter.isResponsive && voter.silentMs + node.tickMs <= phaseMs
}

function isSilent({ isReceivingSnapshot, silentMs }: Standing, ms: number): boolean {
  return !isReceivingSnapshot && silentMs >= ms
}

function isBesideVoter(learner: Standing, roster: Roster): boolean {
  return roster.some(({ isVoter, address }) => isVoter && address === learner.address)
}

function isUnheard({ isResponsive, sender }: Standing): boolean {
  return isResponsive && sender === undefined
}

function isClosing({ phase }: Standing): boolean {
  return phase === 'closing'
}

function isPreferred({ sender }: Standing): boolean {
  return sender?.isPreferred === true
}

function promote({ id }: Standing): MembershipChange {
  return { type: 'promote-learner', id }
}

function demote({ id }: Standing): MembershipChange {
  return { type: 'demote-voter', id }
}
