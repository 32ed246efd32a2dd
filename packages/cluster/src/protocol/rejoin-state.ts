/** What a restarting member has learned about its peers, and which peers it still has to probe. */
import type { Peer, Position } from '@coracle/raft-core'
import { NO_ADDRESS } from '../options.ts'
import { findAddress, isDeployedWith, isSameCluster, repliesOfCluster } from './identity.ts'
import { type Claim, hasData, type MemberReply, type Replies } from './messages.ts'

export interface RejoinState {
  readonly self: Peer
  /** The member's locally persisted state. */
  readonly own: MemberReply
  /**
   * Position of the last log entry before `recoverMember` ran. Null if `recoverMember` did not
   * write the current membership.
   */
  readonly recoveredAt: Position | null
  /** The removed member that an earlier run saw with writes that the recovery would discard. */
  readonly disputedBy: Peer | undefined
  readonly founders: readonly string[]
  /** The seed peer addresses from `founders` and `join`, excluding this member's own address. */
  readonly contacts: readonly string[]
  /** The replies of the latest round. */
  readonly replies: Replies
  /** The result of {@link updateConflicts} after all rounds. */
  readonly conflicts: Replies
  /** The addresses of non-members with data that have made contact, but have not responded since. */
  readonly silentCallers: readonly string[]
  /** Time since the member started accepting peer requests, in election timeouts. */
  readonly listenedTimeouts: number
}

/**
 * Maximum number of removed members to probe after a forced recovery. Removed members beyond this
 * limit are detected only if they contact this member.
 */
const MAX_REMOVED_PROBES = 32

/**
 * Returns the latest response of each peer that this member has removed, or that belongs to another
 * cluster in the same deployment. Silence never removes a peer, because it may only be paused or
 * restarting. `apps/sim/models/recovery.pml` models this rule.
 */
export function updateConflicts(own: MemberReply, conflicts: Replies, replies: Replies): Replies {
  const { contacts: options = [] } = own
  const isConflict = (reply: MemberReply): boolean =>
    isSameCluster(own, reply)
      ? own.membership.removed.some(({ id }) => id === reply.from?.id)
      : options.length > 0 && isDeployedWith(options, reply)
  const responses = [...replies].filter(([, { state }]) => state !== 'unreachable')
  const latest = new Map([...conflicts, ...responses])
  return new Map([...latest].filter(([, reply]) => hasData(reply) && isConflict(reply)))
}

/** Whether the startup check can finish without waiting for the remaining replies. */
export function isConfirmed(situation: RejoinState): boolean {
  const { self, own, founders, contacts, replies } = situation
  if (isFormingCluster(situation) || !isRunning(situation)) return false
  if (
    findAddress(self.id, own) !== self.address ||
    listFormerAddresses(self, own, replies).length > 0
  )
    return false
  if (listRemovedPeers(situation).length > 0) return false
  const { friends } = sortContacts(own, contacts, replies)
  const selves = Number(founders.includes(self.address))
  return friends.length > 0 && 2 * (friends.length + selves) > contacts.length + selves
}

/**
 * Lists the addresses to probe at startup: the seed peers, the current members, members removed by
 * a recovery, and members that other peers have discovered.
 */
export function listProbeTargets({
  self,
  own,
  recoveredAt,
  contacts,
  replies,
  conflicts,
}: RejoinState): readonly string[] {
  const known = [own, ...repliesOfCluster(own, replies), ...repliesOfCluster(own, conflicts)]
  const members = known.flatMap((each) => each.membership.peers)
  const removedPeers = recoveredAt === null ? [] : own.membership.removed.slice(-MAX_REMOVED_PROBES)
  return [
    ...contacts,
    ...[...members, ...removedPeers].map(({ address }) => address),
    ...listFormerAddresses(self, own, replies),
    ...listReportedPeers(pick(contacts, replies)),
    ...conflicts.keys(),
  ]
}

export function toClaim({ self, own, recoveredAt }: RejoinState): Claim {
  // An empty stored address means that the member was either restored or ran standalone. A
  // standalone member always has membership index 1, so a higher index indicates a restore.
  const isRestored = findAddress(self.id, own) === NO_ADDRESS && own.membershipIndex > 1
  const origin = recoveredAt === null ? (isRestored ? 'restored' : undefined) : 'recovered'
  return { lastIndex: own.last?.index ?? 0, origin }
}

/** Lists this member's previously registered addresses. */
export function listFormerAddresses(
  self: Peer,
  own: MemberReply,
  replies: Replies,
): readonly string[] {
  return [own, ...repliesOfCluster(own, replies)]
    .map((reply) => findAddress(self.id, reply) ?? NO_ADDRESS)
    .filter((address) => address !== self.address && address !== NO_ADDRESS)
}

/**
 * Whether the member is about to form a new single-voter cluster, because it was recovered, was
 * restored or previously ran standalone.
 */
export function isFormingCluster({ self, own, recoveredAt }: RejoinState): boolean {
  return recoveredAt !== null || findAddress(self.id, own) === NO_ADDRESS
}

/** Whether another member of this cluster is running, excluding removed members. */
export function isRunning(situation: RejoinState): boolean {
  const { own, replies } = situation
  const removedPeers = listRemovedPeers(situation)
  return repliesOfCluster(own, replies).some(
    (reply) => reply.state === 'member' && !removedPeers.includes(reply),
  )
}

/** Lists the addresses of cluster members that joining peers have discovered. */
export function listReportedPeers(replies: Replies): readonly string[] {
  return [...replies.values()].flatMap((reply) =>
    reply.state === 'empty' ? (reply.callers ?? []) : [],
  )
}

/** Returns the latest responses of the peers that the local membership lists as removed. */
export function listRemovedPeers({ own, conflicts }: RejoinState): readonly MemberReply[] {
  return repliesOfCluster(own, conflicts)
}

export function sortContacts(
  own: MemberReply,
  contacts: readonly string[],
  replies: Replies,
): { readonly friends: readonly string[]; readonly strangers: readonly string[] } {
  const friends: string[] = []
  const strangers: string[] = []
  for (const [address, reply] of pick(contacts, replies))
    if (hasData(reply)) (isSameCluster(own, reply) ? friends : strangers).push(address)
  return { friends, strangers }
}

export function pick(addresses: readonly string[], replies: Replies): Replies {
  return new Map([...replies].filter(([address]) => addresses.includes(address)))
}
