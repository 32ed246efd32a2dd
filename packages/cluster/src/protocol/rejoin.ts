/** Safety checks that a member with existing data must pass before starting its node. */
import { type NodeId, type Position, RaftError } from '@coracle/raft-core'
import { NO_ADDRESS } from '../options.ts'
import { describeChoice } from './advice.ts'
import { describeEnd, describeUnreachable, listReasons } from './describe.ts'
import {
  findAddress,
  isSameCluster,
  newestReply,
  repliesOfCluster,
  throwIfCopy,
  throwIfRemoved,
} from './identity.ts'
import { ANNOUNCED_TIMEOUTS } from './bootstrap.ts'
import { hasData, isRemoved, type MemberReply } from './messages.ts'
import {
  isFormingCluster,
  isRunning,
  listFormerAddresses,
  listRemovedPeers,
  listReportedPeers,
  pick,
  type RejoinState,
  sortContacts,
} from './rejoin-state.ts'

/**
 * Runs the startup checks. Returns the reason why startup must wait, or null if the node may start.
 * Throws if the member's data is a copy, or does not belong with its peers.
 */
export function checkRejoin(situation: RejoinState): string | null {
  const { self, own, replies } = situation
  throwIfRemoved(self, replies)
  const newest = newestReply([own, ...repliesOfCluster(own, replies)])
  throwIfCopy(self, findAddress(self.id, newest), replies, { willStore: true })
  return (
    checkPeerClusters(situation) ??
    checkSplitBrain(situation) ??
    awaitedAfterRunningAlone(situation) ??
    awaitedAfterMove(situation) ??
    awaitedAfterRecovery(situation) ??
    checkStartupDelay(situation) ??
    checkSilentCallers(situation)
  )
}

/** Returns a removed member whose writes this member's recovery may discard, if one was seen. */
export function findDisputant(situation: RejoinState): NodeId | undefined {
  if (situation.recoveredAt === null) return undefined
  return [...listRemovedMajority(situation), ...listNewerLogs(situation)][0]?.from?.id
}

/**
 * Checks that this member belongs to the same cluster as the peers in `founders` and `join`. Only a
 * majority has to match, so that one outdated address does not block startup.
 */
function checkPeerClusters({ self, own, founders, contacts, replies }: RejoinState): string | null {
  const { friends, strangers } = sortContacts(own, contacts, replies)
  if (strangers.length === 0) return null
  const selves = Number(founders.includes(self.address))
  if (friends.length > 0 && friends.length + selves > strangers.length) return null
  const conflict = `the data on ${strangers.join(' and ')} belongs to another cluster`
  const instructions = describeChoice(self, pick(strangers, replies))
  const unreachable = describeUnreachable(pick(contacts, replies))
  if (unreachable.length > 0)
    return `its other configured peers, because ${conflict}${listReasons(unreachable)}. ${instructions}`
  throw new RaftError(
    'WRONG_STORAGE',
    `${self.address} cannot start: ${conflict}. ${instructions}`,
    { reason: 'other-cluster' },
  )
}

/**
 * Blocks startup while another cluster is running in the same deployment, to prevent split brain.
 * This can happen if a backup is restored while some old members are still running. The check is
 * skipped if this member's own cluster is already running.
 */
function checkSplitBrain(situation: RejoinState): string | null {
  const { self, own, conflicts } = situation
  if (isRunning(situation)) return null
  const isRival = (reply: MemberReply): boolean =>
    !isSameCluster(own, reply) && (reply.state === 'member' || isFormingCluster(situation))
  const rivals = new Map([...conflicts].filter(([, reply]) => hasData(reply) && isRival(reply)))
  if (rivals.size === 0) return null
  return (
    `${[...rivals.keys()].join(' and ')} to stop, because another cluster is running there ` +
    `in the same deployment. ${describeChoice(self, rivals)}. If they have stopped permanently, restart this member`
  )
}

/**
 * Blocks startup of a restored or previously standalone member until its seed peers are reachable.
 * The member is about to form a new cluster, and an unreachable peer could belong to an existing
 * cluster.
 */
function awaitedAfterRunningAlone(situation: RejoinState): string | null {
  const { self, own, founders, contacts, replies } = situation
  if (findAddress(self.id, own) !== NO_ADDRESS) return null
  const absent = describeUnreachable(pick(founders, replies))
  const unreachable = describeUnreachable(pick(contacts, replies))
  if (absent.length > 0)
    return `all founders, because this member was restored or previously ran standalone${listReasons(absent)}`
  return unreachable.length > 0 && unreachable.length === contacts.length
    ? `a configured peer, because this member was restored or previously ran standalone${listReasons(unreachable)}`
    : null
}

/**
 * If the member's address has changed, checks that the old process has stopped. Startup is blocked
 * until the old address has been probed and no peer is receiving messages with this member's ID.
 */
function awaitedAfterMove({ self, own, replies }: RejoinState): string | null {
  const former = listFormerAddresses(self, own, replies)
  if (former.length === 0) return null
  const unprobed = former.find((address) => !replies.has(address))
  if (unprobed !== undefined) return `a reply from its former address ${unprobed}`
  const others = repliesOfCluster(own, replies)
  if (others.some(({ heard }) => heard?.includes(self.id)))
    return `the process at ${former[0]} to stop: it has the same member ID and is still in contact with other members. Unless this member is moving, its directory is a copy: leave that process running, and stop this one permanently`
  const { voters, outgoing } = own.membership
  if (others.length > 0 || [...voters, ...outgoing].every((id) => id === self.id)) return null
  return (
    `another member to respond, because this member has moved from ${former[0]}${listReasons(describeUnreachable(replies))}. ` +
    'If the other members have also moved, list their new addresses in founders or join'
  )
}

/**
 * Guards against a mistaken call to `recoverMember`, which removes all other members. Startup is
 * blocked if the removed members were seen with a quorum or a newer log, because their writes would
 * be lost.
 */
function awaitedAfterRecovery(situation: RejoinState): string | null {
  const { self, recoveredAt, disputedBy, replies } = situation
  const { peers = [] } = newestReply(listRemovedPeers(situation))?.membership ?? {}
  const unprobed = peers.find(({ address }) => address !== self.address && !replies.has(address))
  if (unprobed !== undefined) return `a reply from ${unprobed.address}`
  const instructions =
    'If this member was recovered by mistake, move the local directory aside. To keep the local data instead, ' +
    `stop those members, move their directories aside, and ${recoveredAt === null ? 'restart this member' : 'run the recovery again on this member'}`
  const majority = listRemovedMajority(situation).map(({ from }) => from?.address)
  if (majority.length > 0)
    return `${majority.join(' and ')} to stop: it has removed these members, but they still form a majority. ${instructions}`
  if (recoveredAt === null) return null
  const ahead = listNewerLogs(situation).map(
    ({ from, last = recoveredAt }) => `the log of ${from?.address} ${describeEnd(last)}`,
  )
  if (ahead.length > 0)
    return (
      `the members that it has removed to stop, because they have newer logs${listReasons(ahead)}. ` +
      `The local log ${describeEnd(recoveredAt)}. ${instructions}`
    )
  if (disputedBy === undefined) return null
  return (
    'confirmation of its recovery: before its restart, it saw that the members that it has removed, ' +
    `including ${disputedBy.address}, had a majority or a newer log. ${instructions}`
  )
}

/** Lists the removed voters that were seen, or nothing if they are a minority of their cluster. */
function listRemovedMajority(situation: RejoinState): readonly MemberReply[] {
  const { recoveredAt, replies } = situation
  const removedPeers = listRemovedPeers(situation)
  const { voters = [] } = newestReply(removedPeers)?.membership ?? {}
  // If a running member already enforces a removal, starting this member changes nothing. The
  // removed member exits when it learns of the removal, so it would never respond without its data.
  const seen = voters
    .filter((id) => recoveredAt !== null || !isRemoved(id, replies))
    .flatMap((id) => removedPeers.find(({ from }) => from?.id === id) ?? [])
  return 2 * seen.length > voters.length ? seen : []
}

function listNewerLogs(situation: RejoinState): readonly MemberReply[] {
  const { recoveredAt } = situation
  return listRemovedPeers(situation).filter(
    ({ last }) => last !== undefined && recoveredAt !== null && isAhead(last, recoveredAt),
  )
}

/**
 * Delays startup of a member that is about to form a new cluster. The old cluster may still be
 * running at addresses unknown to this member, and the delay gives it time to make contact.
 */
function checkStartupDelay(situation: RejoinState): string | null {
  const { self, recoveredAt, contacts, replies, listenedTimeouts } = situation
  if (!isFormingCluster(situation) || (recoveredAt === null && contacts.length === 0)) return null
  const unprobed = listReportedPeers(pick(contacts, replies)).find(
    (address) => address !== self.address && !replies.has(address),
  )
  if (unprobed !== undefined) return `a reply from ${unprobed}`
  return listenedTimeouts < ANNOUNCED_TIMEOUTS
    ? 'any member of the previous cluster to make contact'
    : null
}

/**
 * Blocks a member that is about to form a new cluster until it knows the state of every peer that
 * has made contact. The old cluster may be running even though probes fail, for example during a DNS
 * outage.
 */
function checkSilentCallers(situation: RejoinState): string | null {
  const { silentCallers, conflicts, replies } = situation
  const unknown = silentCallers.filter((address) => !conflicts.has(address))
  if (unknown.length === 0 || !isFormingCluster(situation)) return null
  return (
    `a reply from ${unknown.join(' and ')}, where the previous cluster may still be running` +
    `${listReasons(describeUnreachable(pick(unknown, replies)))}. ` +
    'Make those members reachable, or stop them permanently and restart this member'
  )
}

/** Whether a log ending at `a` is more up to date than a log ending at `b` (§5.4.1). */
function isAhead(a: Position, b: Position): boolean {
  return a.term === b.term ? a.index > b.index : a.term > b.term
}
