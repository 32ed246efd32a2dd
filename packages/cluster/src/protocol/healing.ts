/** Pure functions that compute the leader's automatic membership changes. */
import type { MembershipChange } from '@coracle/raft-core'
import { DEFAULT_VOTERS, type Settings } from '../options.ts'
import { MAX_MEMBERS, type Request } from './messages.ts'
import { chooseSpares, listSpares, sortByExpendability } from './placement.ts'
import type { Roster, MemberStatus } from './roster.ts'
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
} from './member-status.ts'
import { countNeighbours } from './zones.ts'

export interface Policy extends Pick<
  Settings,
  'founders' | 'replaceAfterMs' | 'removeAfterMs' | 'electionMs' | 'node'
> {
  /** How long the cluster has had exactly two voters under this leader. */
  readonly twoVotersMs: number
}

/** Membership changes to apply atomically. Empty if there is nothing to do. */
export type Changes = readonly MembershipChange[]

/** A possible swap that demotes a voter and promotes a learner. */
interface Move {
  readonly holder: MemberStatus
  readonly spare: MemberStatus
  /** How much the swap would reduce the number of voters that share a zone. */
  readonly spread: number
}

/**
 * If a learner is waiting to finish startup, an unresponsive voter is replaced after this many
 * election timeouts.
 */
const ROLLOUT_TIMEOUTS = 2

/** Repair rules, in priority order. */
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
 * Returns the next automatic membership change. An unresponsive voter is never dropped without a
 * replacement, because network partitions would then reduce the replication factor.
 */
export function nextRepair(roster: Roster, policy: Policy): Changes {
  for (const repair of REPAIRS) {
    const changes = repair(roster, policy)
    if (changes.length > 0) return changes
  }
  return []
}

/** Returns the requested change if it is still needed and currently safe. */
export function requestedChange({ type, peer }: Request, roster: Roster): Changes {
  const known = roster.find(({ id }) => id === peer.id)
  if (known === undefined)
    return type === 'join' && roster.length < MAX_MEMBERS ? [{ type: 'add-learner', peer }] : []
  if (type === 'remove') return removal(known, roster)
  // Safe because a member probes its old address before announcing a new one.
  return type === 'announce' && known.address !== peer.address ? [{ type: 'move', peer }] : []
}

/** Replaces a voter whose address is now used by a new member. */
function replaceLostDisk(roster: Roster, { electionMs }: Policy): Changes {
  for (const voter of listVoters(roster).filter((each) => isSilent(each, electionMs))) {
    const successor = roster.find((each) => isReady(each) && each.address === voter.address)
    if (successor !== undefined) return [promote(successor), { type: 'remove', id: voter.id }]
  }
  return []
}

/** Demotes a failed voter instead of removing it, so that it can rejoin with its data. */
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
 * Replaces a voter that is shutting down. A non-preferred learner replaces a preferred voter only
 * if the rest of the cluster keeps running. After a full shutdown, the operator might restart only
 * the preferred members.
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
 * Preserves the quorum during a scale-down, in which stopped voters still count towards the cluster
 * size. Demotes them if one more shutdown would lose the quorum and no learner can be promoted.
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

/**
 * Grows from one voter directly to three, because a two-voter cluster loses its quorum if either
 * voter fails.
 */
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

/**
 * Demotes one of two voters to a learner. The cluster then tolerates the loss of that learner, or a
 * graceful restart of either member.
 */
function leaveTwoVoters(roster: Roster, policy: Policy): Changes {
  const [surplus, other, ...more] = sortByExpendability(listVoters(roster))
  if (surplus === undefined || other === undefined || more.length > 0) return []
  if (policy.twoVotersMs < policy.replaceAfterMs || mayRestAtTwo(roster, policy)) return []
  const isQuiet = surplus.isPrompt && other.isPrompt && listCandidates(roster).length === 0
  return isQuiet ? [demote(surplus)] : []
}

/** Minimises the number of voters lost in a zone outage. */
function spreadOverZones(roster: Roster, policy: Policy): Changes {
  return moveVote(roster, policy, ({ spread }) => spread > 0)
}

/**
 * Promotes preferred members in place of other voters, because a scale-down stops the other members
 * first.
 */
function returnVoteToPreferred(roster: Roster, policy: Policy): Changes {
  return moveVote(
    roster,
    policy,
    ({ holder, spare, spread }) =>
      spread >= 0 && isPreferred(spare) && holder.sender?.isPreferred === false,
  )
}

/**
 * Promotes the learner with the highest leader priority so that it can be elected. Zone placement
 * and `preferred` take precedence, because they protect the quorum.
 */
function promoteHighestPriority(roster: Roster, policy: Policy): Changes {
  // Older releases do not report their priority, so assume the highest.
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

/** Swaps a healthy voter with a learner if that improves placement. */
function moveVote(roster: Roster, policy: Policy, isBetter: (move: Move) => boolean): Changes {
  if (roster.some(isUnheard)) return []
  const voters = listVoters(roster)
  const spares = listSpares(roster)
  for (const holder of sortByExpendability(voters)) {
    const others = listOthers(holder, roster)
    const [spare] = chooseSpares(1, spares, others)
    if (spare === undefined) return []
    const spread = countNeighbours(holder, others) - countNeighbours(spare, others)
    // Swap only if all voters are confirmed alive. If a voter has just exited, the learner is
    // needed to replace that voter instead.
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

/**
 * Removes a voter only if a majority of the remaining voters is responsive and can commit the
 * change.
 */
function removal(member: MemberStatus, roster: Roster): Changes {
  const { id } = member
  if (!member.isVoter) return [{ type: 'remove', id }]
  const others = listOthers(member, roster)
  const spares = roster.filter((each) => isReady(each) && !isBesideVoter(each, others))
  const successors = chooseSpares(others.length < wantedVoters(roster) ? 1 : 0, spares, others)
  if (!hasMajority([...others, ...successors])) return []
  return [...successors.map(promote), { type: 'remove', id }]
}

/**
 * Clamps the current voter count to the range configured on the running members, so that mixed
 * settings during a rollout have no effect.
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

/**
 * Whether the cluster may stay at two voters: either that count is configured, or a member runs
 * release 0.2 and must be promoted to finish starting.
 */
function mayRestAtTwo(roster: Roster, { founders }: Policy): boolean {
  return (
    founders.length === 2 ||
    roster.some(
      ({ isResponsive, sender }) => isResponsive && (sender === null || sender?.voters === 2),
    )
  )
}

/**
 * Whether only this member is shutting down, rather than the whole cluster. The other members get
 * one election timeout to report their own shutdown, because signals arrive at slightly different
 * times.
 */
function closesAlone({ phaseMs }: MemberStatus, { electionMs }: Policy): boolean {
  return phaseMs >= electionMs
}

function listOthers(voter: MemberStatus, roster: Roster): Roster {
  return listVoters(roster).filter((each) => each !== voter)
}

function promote({ id }: MemberStatus): MembershipChange {
  return { type: 'promote-learner', id }
}

function demote({ id }: MemberStatus): MembershipChange {
  return { type: 'demote-voter', id }
}
