/** The rules by which a member with an empty storage founds a cluster or enters one. */
import { bootstrapMembership, type Membership, type NodeId, type Peer } from '@coracle/raft-core'
import { NO_ADDRESS, type Settings } from '../options.ts'
import { membersAmong, type Replies, type Reply } from './messages.ts'

/** What `startNode` needs for an empty storage. */
export type Admission = { readonly membership: Membership } | { readonly contacts: readonly Peer[] }

/** The index of the founding membership in the log. */
const FOUNDING_INDEX = 1

/** In this many election timeouts, a cluster elects a leader and announces it to a silent member. */
const ANNOUNCED_TIMEOUTS = 4

/**
 * How long the first founder listens before it founds. Founders that are a minority of the voters
 * can lose all their disks while the cluster runs on, and know no address at which to ask for it.
 */
export function foundingDelayMs({ address, founders, voters, electionMs }: Settings): number {
  const isMinority = address !== NO_ADDRESS && 2 * founders.length < voters
  return isMinority ? ANNOUNCED_TIMEOUTS * electionMs : 0
}

/**
 * The membership that `self` may found, or null. Only the first founder founds, and only if all
 * founders are empty: one that does not reply may be the last survivor of the cluster.
 */
export function foundingMembership(
  self: Peer,
  founders: readonly string[],
  replies: Replies,
): Membership | null {
  if (founders[0] !== self.address) return null
  if ([...replies.values()].some(hasCluster)) return null
  const peers = [self]
  for (const address of founders.slice(1)) {
    const reply = replies.get(address)
    if (reply?.state !== 'empty' || !isSameList(reply.founders, founders)) return null
    peers.push({ id: reply.id, address })
  }
  return bootstrapMembership(peers)
}

/** The admission of `id`, if a reply lists it as a member; otherwise null. */
export function admissionOf(id: NodeId, replies: Replies): Admission | null {
  for (const { membership, membershipIndex, isCommitted } of membersAmong(replies)) {
    if (!membership.peers.some((peer) => peer.id === id)) continue
    // With the first entry in its own log, a founder can be elected if the first one is lost.
    if (membershipIndex === FOUNDING_INDEX) return { membership }
    // The entry that adds a learner may yet be truncated. A voter may be needed to commit it.
    const isVoter = membership.voters.includes(id) || membership.outgoing.includes(id)
    if (isCommitted || isVoter) return { contacts: membership.peers }
  }
  return null
}

/** For whom an empty member waits. */
export function awaitedByEmpty(self: Peer, founders: readonly string[], replies: Replies): string {
  if ([...replies.values()].some(hasCluster))
    return `a leader to add this member${listed(unreachable(replies))}`
  if (!founders.includes(self.address))
    return `a cluster to join, since ${self.address} is not a founder${listed(unreachable(replies))}`
  const differing = [...replies].flatMap(([address, reply]) =>
    reply.state === 'empty' && founders.includes(address) && !isSameList(reply.founders, founders)
      ? [`${address} has other founders (${reply.founders.join(', ')})`]
      : [],
  )
  const obstacles = [...unreachable(replies), ...differing]
  if (obstacles.length > 0) return `all founders${listed(obstacles)}`
  return founders[0] === self.address
    ? 'any member of an earlier cluster, before it founds one'
    : `${founders[0]} to found the cluster`
}

/** For whom a member without a leader waits. */
export function awaitedByMember({ voters, peers }: Membership, replies: Replies): string {
  if (voters.length === 0) return `the leader to connect to it${listed(unreachable(replies))}`
  const emptied = peers.flatMap(({ id, address }) => {
    const reply = replies.get(address)
    return reply?.state === 'empty' && reply.id !== id ? [`${address} has lost its data`] : []
  })
  const obstacles = [...unreachable(replies), ...emptied]
  if (obstacles.length === 0) return 'the election of a leader'
  return `a majority of ${voters.length} voters${listed(obstacles)}`
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each, at) => each === b[at])
}

function hasCluster({ state }: Reply): boolean {
  return state === 'member' || state === 'starting'
}

function unreachable(replies: Replies): readonly string[] {
  return [...replies].flatMap(([address, reply]) =>
    reply.state === 'unreachable' ? [`${address} is unreachable (${reply.why})`] : [],
  )
}

function listed(reasons: readonly string[]): string {
  return reasons.length === 0 ? '' : `: ${reasons.join('; ')}`
}
