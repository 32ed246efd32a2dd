/** Who is who. An address says neither which cluster replies there, nor which member. */
import { type Membership, type NodeId, type Peer, RaftError } from '@coracle/raft-core'
import { hasData, isRemoved, type MemberReply, type Replies, type Reply } from './messages.ts'

/** Whether two members belong to one cluster. One that has no entry yet may belong to any. */
export function isSameCluster(a: MemberReply, b: MemberReply): boolean {
  const [ours, theirs] = [a.from?.clusterId, b.from?.clusterId]
  if (ours !== undefined && theirs !== undefined) return ours === theirs
  return mayBeSameCluster(a.membership, b.membership)
}

/** Ids of members are random and never reused, so two clusters have none in common. */
export function mayBeSameCluster(a: Membership, b: Membership): boolean {
  const ids = new Set(everyMember(a).map(({ id }) => id))
  const others = everyMember(b)
  return ids.size === 0 || others.length === 0 || others.some(({ id }) => ids.has(id))
}

/**
 * Whether a member was deployed with the one that has these contacts in its options. Another cluster
 * calls at an address, too, if one of its members once had it.
 */
export function isDeployedWith(contacts: readonly string[], other: MemberReply): boolean {
  const { contacts: theirs = [], membership } = other
  const known = new Set([...theirs, ...everyMember(membership).map(({ address }) => address)])
  if (contacts.every((address) => known.has(address))) return true
  return theirs.length > 0 && theirs.every((address) => contacts.includes(address))
}

/** The replies of those that belong to the cluster of `member`. */
export function repliesOfCluster(member: MemberReply, replies: Replies): readonly MemberReply[] {
  return [...replies.values()].filter(hasData).filter((reply) => isSameCluster(member, reply))
}

/** The reply with the latest membership; of equal ones, the last. */
export function newestReply(replies: readonly MemberReply[]): MemberReply | undefined {
  return replies.toSorted((a, b) => a.membershipIndex - b.membershipIndex).at(-1)
}

export function findAddress(id: NodeId, member: MemberReply | undefined): string | undefined {
  return member?.membership.peers.find((peer) => peer.id === id)?.address
}

/** The members of the present and of the past. */
export function everyMember({ peers, removed }: Membership): readonly Peer[] {
  return [...peers, ...removed]
}

/**
 * Throws if another process replies with the id of `self`, unless the cluster lists that id at the
 * address of `self`: two processes with one id would vote twice (§5.2).
 */
export function throwIfCopy(self: Peer, listedAddress: string | undefined, replies: Replies): void {
  if (listedAddress === self.address) return
  const original = [...replies].find(([address, reply]) => repliesAs(self.id, address, reply))
  if (original === undefined) return
  throw new RaftError(
    'WRONG_STORAGE',
    `member ${self.id} also runs at ${original[0]}, so one directory is a copy of the other: ` +
      'move this one aside to join as a new member, or stop the other to move it here. ' +
      'For a separate cluster with the same state, restore a backup',
  )
}

export function throwIfRemoved({ id }: Peer, replies: Replies): void {
  if (isRemoved(id, replies))
    throw new RaftError(
      'REMOVED',
      `${id} was removed from the cluster: move its directory aside to join as a new member. ` +
        'Keep it if a recovery has removed this member: it may have writes that the cluster lacks',
    )
}

function repliesAs(id: NodeId, address: string, reply: Reply): boolean {
  if (reply.from !== undefined) return reply.from.id === id
  if (!hasData(reply)) return false
  // A member of release 0.2 does not name itself, but its membership does.
  const listed = reply.membership.peers.filter((peer) => peer.address === address)
  return listed.length === 1 && listed[0]?.id === id
}
