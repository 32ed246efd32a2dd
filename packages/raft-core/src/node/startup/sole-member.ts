/**
 * A node without a transport is the only member of its cluster. A forgotten transport must never create
 * such a node, because every process of the intended cluster would acknowledge writes alone. The sole
 * member therefore has a fixed id, and any option that describes a network requires a transport.
 */
import type { Stored } from '../../contracts/storage.ts'
import type { Transport } from '../../contracts/transport.ts'
import { RaftError } from '../../errors.ts'
import { bootstrapMembership, type Membership, type NodeId, type Peer } from '../../types.ts'
import { storedMemberships } from './initial-membership.ts'

/** Stored data contains this id, so it can never change. */
export const SOLE_MEMBER_ID: NodeId = 'default'

/** `cluster` is an option of the key-value store, and of transports. */
const NETWORK_OPTIONS = ['transport', 'id', 'membership', 'contacts', 'address', 'cluster'] as const
type NetworkOption = Exclude<(typeof NETWORK_OPTIONS)[number], 'cluster'>

/** The options of a sole member, which has no network. Its id is `default`. */
export type WithoutNetwork<Options> = Omit<Options, NetworkOption> & {
  readonly [Name in NetworkOption]?: never
}

export const NO_TRANSPORT: Transport = {
  async start() {},
  setPeers() {},
  send() {},
  sendSnapshot: () => Promise.reject(new RaftError('UNAVAILABLE', 'the node has no transport')),
  async [Symbol.asyncDispose]() {},
}

/** Returns the options to add for a sole member, or null if `options` has a transport. */
export function soleMemberOptions(options: {
  readonly transport?: Transport | undefined
}): { readonly id: NodeId; readonly transport: Transport } | null {
  if (options.transport !== undefined) return null
  // Even an undefined option counts, because it may come from an unset variable.
  const given = NETWORK_OPTIONS.filter((name) => name in options)
  if (given.length === 0) return { id: SOLE_MEMBER_ID, transport: NO_TRANSPORT }
  throw new TypeError(
    `transport must be an object, not undefined. To start a sole member without a network, omit ${given.join(', ')}`,
  )
}

/**
 * Returns a sole member's initial membership, or undefined if it has started before. Throws `WRONG_STORAGE`
 * if other members may rely on the storage.
 */
export function soleMembership(stored: Stored): Membership | undefined {
  const peers = storedMemberships(stored).at(-1)?.membership.peers
  if (peers?.length === 1 && peers[0]?.id === SOLE_MEMBER_ID) return undefined
  // A joining node has a term before it has an entry.
  if (peers === undefined && stored.hardState.term === 0)
    return bootstrapMembership([{ id: SOLE_MEMBER_ID, address: '' }])
  const members = peers ? ` with the members ${peers.map(({ id }) => id).join(', ')}` : ''
  throw new RaftError(
    'WRONG_STORAGE',
    `the storage belongs to a cluster${members}, and was not changed: pass id and transport`,
  )
}

/**
 * Throws `WRONG_STORAGE` if a node that has run alone, without an address, is now listed with other
 * initial members. It would keep acknowledging writes that they never receive.
 */
export function checkNotSeparate(stored: Stored, id: NodeId, listed: readonly Peer[]): void {
  if (listed.length < 2 || !listed.some((peer) => peer.id === id && peer.address !== '')) return
  const peers = storedMemberships(stored).at(-1)?.membership.peers
  if (peers?.length !== 1 || peers[0]?.address !== '') return
  throw new RaftError(
    'WRONG_STORAGE',
    `node ${id} has run alone, and would share no writes with the other nodes in membership. Its storage ` +
      'was not changed. To grow its cluster, start it with address instead of membership, start the ' +
      'others with contacts and empty storage, and call addMember',
  )
}

/**
 * Throws if the members in `added` could not reply to this node, which advertises `address`. The change
 * would time out, and leave a learner that prevents the next start without a transport.
 */
export function checkCanGrow(
  transport: Transport,
  address: string | undefined,
  added: readonly Peer[],
): void {
  // Transports that route by id need no addresses, and cannot probe one.
  const needsAddress = transport.isRunningAt !== undefined && added.some((peer) => peer.address)
  const isReachable = transport !== NO_TRANSPORT && !(needsAddress && address === '')
  if (isReachable || added.length === 0) return
  const missing = transport === NO_TRANSPORT ? `id: '${SOLE_MEMBER_ID}', transport and ` : ''
  throw new RaftError(
    'MEMBERSHIP_CHANGE_REFUSED',
    `other members could not reach this node: restart it with ${missing}the address option`,
  )
}
