/** The rules by which a member with data decides whether to run its node. */
import { type Membership, type Peer, type Position, RaftError } from '@coracle/raft-core'
import { NO_ADDRESS } from '../options.ts'
import { describeUnreachable, listReasons } from './describe.ts'
import {
  findAddress,
  isSameCluster,
  newestReply,
  repliesOfCluster,
  throwIfCopy,
  throwIfRemoved,
} from './identity.ts'
import { hasData, type MemberReply, type Replies } from './messages.ts'

export interface Return {
  readonly self: Peer
  /** What its own data says. */
  readonly own: MemberReply
  readonly founders: readonly string[]
  /** The other founders, and the addresses of the names in `join`. */
  readonly contacts: readonly string[]
  readonly replies: Replies
}

/** For whom the member must wait, or null if it may run. Throws if it must never run with this data. */
export function awaitedByReturning(situation: Return): string | null {
  const { self, own, replies } = situation
  throwIfRemoved(self, replies)
  const newest = newestReply([own, ...repliesOfCluster(own, replies)])
  throwIfCopy(self, findAddress(self.id, newest), replies)
  return (
    awaitedAmongStrangers(situation) ??
    awaitedAfterRunningAlone(situation) ??
    awaitedAfterMove(situation) ??
    awaitedAfterRecovery(situation)
  )
}

/** Whether the replies that are still missing cannot change the decision. */
export function isConfirmed({ self, own, founders, contacts, replies }: Return): boolean {
  if (
    findAddress(self.id, own) !== self.address ||
    listFormerAddresses(self, own, replies).length > 0
  )
    return false
  if (listOusted(own, replies).length > 0) return false
  const { friends } = sortContacts(own, contacts, replies)
  const selves = Number(founders.includes(self.address))
  return friends.length > 0 && 2 * (friends.length + selves) > contacts.length + selves
}

/** The other addresses at which its cluster has known this member. */
export function listFormerAddresses(
  self: Peer,
  own: MemberReply,
  replies: Replies,
): readonly string[] {
  return [own, ...repliesOfCluster(own, replies)]
    .map((reply) => findAddress(self.id, reply) ?? NO_ADDRESS)
    .filter((address) => address !== self.address && address !== NO_ADDRESS)
}

/** For whom a running member without a leader waits. */
export function awaitedByMember(
  { voters, peers }: Membership,
  last: Position,
  replies: Replies,
): string {
  const unreachable = describeUnreachable(replies)
  if (voters.length === 0) return `the leader to connect to it${listReasons(unreachable)}`
  const replaced = peers.flatMap(({ id, address }) => {
    const reply = replies.get(address)
    if (reply?.state === 'empty' && reply.id !== id) return [`${address} has lost its data`]
    return (reply?.from?.id ?? id) === id ? [] : [`another member runs at ${address}`]
  })
  const obstacles = [...unreachable, ...replaced]
  if (obstacles.length === 0) return 'the election of a leader'
  return (
    `a majority of ${voters.length} voters${listReasons(obstacles)}. Its log ends in term ` +
    `${last.term} at index ${last.index}. If the majority is lost for good, call recoverMember ` +
    'for the survivor with the highest term, and among those the highest index'
  )
}

/** The options name the cluster that the operator means. One stale address does not outweigh the rest. */
function awaitedAmongStrangers({ self, own, founders, contacts, replies }: Return): string | null {
  const { friends, strangers } = sortContacts(own, contacts, replies)
  if (strangers.length === 0) return null
  const selves = Number(founders.includes(self.address))
  if (friends.length > 0 && friends.length + selves > strangers.length) return null
  const conflict = `the data of ${strangers.join(' and ')} belongs to another cluster than its own`
  const wayOut =
    'Delete the directory of this member to join that cluster, or correct founders and join'
  const unreachable = describeUnreachable(pick(contacts, replies))
  if (unreachable.length > 0)
    return `its other contacts, since ${conflict}${listReasons(unreachable)}. ${wayOut}`
  throw new RaftError('WRONG_STORAGE', `${self.address} does not start: ${conflict}. ${wayOut}`)
}

/** Data that never had an address would found a cluster, so it waits for the others as a founder does. */
function awaitedAfterRunningAlone(situation: Return): string | null {
  const { self, own, founders, contacts, replies } = situation
  if (findAddress(self.id, own) !== NO_ADDRESS) return null
  const absent = describeUnreachable(pick(founders, replies))
  const unreachable = describeUnreachable(pick(contacts, replies))
  if (absent.length > 0)
    return `all founders, since its data is that of a member that ran alone${listReasons(absent)}`
  return unreachable.length > 0 && unreachable.length === contacts.length
    ? `a contact, since its data is that of a member that ran alone${listReasons(unreachable)}`
    : null
}

/** A member moves only when it no longer answers at its old address, to itself or to the others. */
function awaitedAfterMove({ self, own, replies }: Return): string | null {
  const former = listFormerAddresses(self, own, replies)
  if (former.length === 0) return null
  const unasked = former.find((address) => !replies.has(address))
  if (unasked !== undefined) return `a reply from its former address ${unasked}`
  const others = repliesOfCluster(own, replies)
  if (others.some(({ heard }) => heard?.includes(self.id)))
    return `the end of the process at ${former[0]}, which has its id and is heard by other members`
  const { voters, outgoing } = own.membership
  if (others.length > 0 || [...voters, ...outgoing].every((id) => id === self.id)) return null
  return (
    `another member, since it has moved from ${former[0]}${listReasons(describeUnreachable(replies))}. ` +
    'If they have moved too, founders or join must name their new addresses'
  )
}

/** A recovery removes the others. If they still have a majority, it would discard their writes. */
function awaitedAfterRecovery({ self, own, replies }: Return): string | null {
  const ousted = listOusted(own, replies)
  const { voters = [], peers = [] } = newestReply(ousted)?.membership ?? {}
  const unasked = peers.find(({ address }) => address !== self.address && !replies.has(address))
  if (unasked !== undefined) return `a reply from ${unasked.address}`
  const running = ousted.flatMap(({ from }) =>
    from && voters.includes(from.id) ? from.address : [],
  )
  if (2 * new Set(running).size <= voters.length) return null
  return (
    `the end of ${running.join(' and ')}, which it has removed, but which still are a majority. ` +
    'If this member was recovered by mistake, delete its directory'
  )
}

/** The members that reply although the data of this one says that they were removed. */
function listOusted(own: MemberReply, replies: Replies): readonly MemberReply[] {
  return repliesOfCluster(own, replies).filter(({ from }) =>
    own.membership.removed.some(({ id }) => id === from?.id),
  )
}

function sortContacts(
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

function pick(addresses: readonly string[], replies: Replies): Replies {
  return new Map([...replies].filter(([address]) => addresses.includes(address)))
}
