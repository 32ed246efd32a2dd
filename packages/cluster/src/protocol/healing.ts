/** The membership changes of a leader, as functions of its roster. */
import type { MembershipChange } from '@coracle/raft-core'
import { DEFAULT_VOTERS, type Settings } from '../options.ts'
import { MAX_MEMBERS, type Request } from './messages.ts'
import { chooseSpares, listSpares, sortByExpendability } from './placement.ts'
import type { Roster, Standing } from './roster.ts'
import {
  hasMajority,
  hasOutlasted,
  isBesideVoter,
  isClosing,
  isGone,
  isPreferred,
  isReady,
  isSilent,
  isUnheard,
  listCandidates,
  listVoters,
  priorityOf,
} from './standing.ts'
import { countNeighbours } from './zones.ts'

export interface Policy extends Pick<
  Settings,
  'founders' | 'replaceAfterMs' | 'removeAfterMs' | 'electionMs' | 'node'
> {
  /** For how long the leader has seen exactly two voters. */
  readonly twoVotersMs: number
}

/** Steps that take effect together; empty if there is nothing to do. */
export type Changes = readonly MembershipChange[]

/** A vote that could go from its holder to a spare. */
interface Move {
  readonly holder: Standing
  readonly spare: Standing
  /** How many fewer voters would share a zone with the vote. */
  readonly spread: number
}

/** While a member waits to start, a voter loses its vote after this many election timeouts of silence. */
const ROLLOUT_TIMEOUTS = 2

/** In the order of their urgency. */
const REPAIRS: readonly ((roster: Roster, policy: Policy) => Changes)[] = [
  replaceLostDisk,
  replaceAbsentVoter,
  replaceClosingVoter,
  keepMajorityAfterClose,
  grow,
  shrink,
  leaveTwoVoters,
  spreadOverZones,
  returnVoteToPreferred,
  promoteHighestPriority,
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
  const absent = listVoters(roster).find(
    (voter) =>
      isGone(voter, patienceMs, roster, policy) ||
      (voter.stalledMs > 0 && voter.stalledMs >= patienceMs),
  )
  const [spare] = absent === undefined ? [] : chooseSpares(1, spares, listOthers(absent, roster))
  return absent === undefined || spare === undefined ? [] : [promote(spare), demote(absent)]
}

/**
 * If the whole cluster is being stopped, perhaps only the preferred members will start again. So such a
 * vote goes to another member only when it is clear that the others stay.
 */
function replaceClosingVoter(roster: Roster, policy: Policy): Changes {
  for (const voter of listVoters(roster).filter(isClosing)) {
    const [spare] = chooseSpares(1, listSpares(roster), listOthers(voter, roster))
    if (spare === undefined) return []
    if (!isPreferred(voter) || isPreferred(spare) || closesAlone(voter, policy))
      return [promote(spare), demote(voter)]
  }
  return []
}

/**
 * After a cluster was scaled down, its departed voters still count. Before a close that would cost
 * the majority, they lose their votes, unless a learner is about to take one.
 */
function keepMajorityAfterClose(roster: Roster, policy: Policy): Changes {
  const voters = listVoters(roster)
  const staying = voters.filter((voter) => voter.isResponsive && !isClosing(voter))
  const [closing] = voters
    .filter((voter) => voter.isPrompt && isClosing(voter))
    .sort((a, b) => a.phaseMs - b.phaseMs)
  if (closing === undefined || 2 * staying.length > voters.length) return []
  if (!closesAlone(closing, policy) || listCandidates(roster).length > 0) return []
  const kept = [...staying, closing]
  if (kept.length < DEFAULT_VOTERS || 2 * kept.length <= voters.length) return []
  return voters.filter((voter) => !kept.includes(voter)).map(demote)
}

/** From one voter to three in one step: with two, the loss of either would stop the cluster. */
function grow(roster: Roster, policy: Policy): Changes {
  const voters = listVoters(roster)
  const promoted = chooseSpares(wantedVoters(roster) - voters.length, listSpares(roster), voters)
  if (voters.length + promoted.length === 2 && !mayRestAtTwo(roster, policy)) return []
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

/** The loss of a zone should cost as few votes as possible. */
function spreadOverZones(roster: Roster, policy: Policy): Changes {
  return moveVote(roster, policy, ({ spread }) => spread > 0)
}

/** Otherwise votes would drift to the members that are the first to go when a cluster is scaled down. */
function returnVoteToPreferred(roster: Roster, policy: Policy): Changes {
  return moveVote(
    roster,
    policy,
    ({ holder, spare, spread }) =>
      spread >= 0 && isPreferred(spare) && holder.sender?.isPreferred === false,
  )
}

/** Only a voter can lead. Zones and `preferred` protect the quorum, so they take precedence. */
function promoteHighestPriority(roster: Roster, policy: Policy): Changes {
  // A voter of an earlier release may have any priority.
  const highest = Math.max(
    ...listVoters(roster).map(({ sender }) => sender?.leaderPriority ?? Infinity),
  )
  return moveVote(
    roster,
    policy,
    ({ holder, spare, spread }) =>
      spread >= 0 && priorityOf(spare) > highest && (isPreferred(spare) || !isPreferred(holder)),
  )
}

/** Moves the vote of a running member, if there is a better place for one. */
function moveVote(roster: Roster, policy: Policy, isBetter: (move: Move) => boolean): Changes {
  if (roster.some(isUnheard)) return []
  const voters = listVoters(roster)
  const spares = listSpares(roster)
  for (const holder of sortByExpendability(voters)) {
    const others = listOthers(holder, roster)
    const [spare] = chooseSpares(1, spares, others)
    if (spare === undefined) return []
    const spread = countNeighbours(holder, others) - countNeighbours(spare, others)
    // The spare may be the successor of a voter that has just ended, and must then take that vote.
    const isWhole = voters.every((voter) => hasOutlasted(voter, spare, policy))
    if (isWhole && isBetter({ holder, spare, spread })) return [promote(spare), demote(holder)]
  }
  return []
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
  const others = listOthers(member, roster)
  const spares = roster.filter((each) => isReady(each) && !isBesideVoter(each, others))
  const successors = chooseSpares(others.length < wantedVoters(roster) ? 1 : 0, spares, others)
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

/**
 * If all members are being stopped, the others have said so within an election timeout. Their signals
 * do not arrive at the same moment.
 */
function closesAlone({ phaseMs }: Standing, { electionMs }: Policy): boolean {
  return phaseMs >= electionMs
}

function listOthers(voter: Standing, roster: Roster): Roster {
  return listVoters(roster).filter((each) => each !== voter)
}

function promote({ id }: Standing): MembershipChange {
  return { type: 'promote-learner', id }
}

function demote({ id }: Standing): MembershipChange {
  return { type: 'demote-voter', id }
}
