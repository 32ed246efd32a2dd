/**
 * Recognizes a node whose options list only new addresses. Its data may be a copy, such as a test
 * system, and the original may still run at the stored addresses. Both have the same node ids and cluster
 * id, so a single connection could let the copy take over the original.
 */
import type { Stored } from '../../contracts/storage.ts'
import type { Transport } from '../../contracts/transport.ts'
import type { NodeId, Peer } from '../../types.ts'
import { quote } from '../../warnings.ts'
import { storedMemberships } from '../startup/initial-membership.ts'

/** The members whose stored addresses must not be tried, each with its listed address or null. */
export type Relocated = ReadonlyMap<NodeId, string | null>

interface Self {
  readonly id: NodeId
  readonly address?: string | undefined
  /** Must be started. Network transports report where they listen. */
  readonly transport: Transport & { readonly address?: unknown }
}

export function findRelocated(self: Self, configured: readonly Peer[], stored: Stored): Relocated {
  const { id, address } = self
  const lists = storedMemberships(stored).map(({ membership }) => membership.peers)
  const listed = address ? [{ id, address }, ...configured] : configured
  // The latest membership may already have the new addresses of the members that have started.
  const original = lists.findLast((peers, index) => {
    const ids = peers.map((peer) => peer.id).filter((each) => addressIn(listed, each))
    const isNew = (each: NodeId): boolean =>
      lists.slice(0, index + 1).every((past) => addressIn(past, each) !== addressIn(listed, each))
    return ids.includes(id) && ids.length > 1 && ids.every(isNew)
  })
  if (original === undefined || !isOwnAddress(addressIn(listed, id) ?? '', self, stored))
    return new Map()
  const unchanged = original.filter(
    (peer) => peer.address === addressIn(lists.at(-1) ?? [], peer.id),
  )
  return new Map(unchanged.map((peer) => [peer.id, addressIn(listed, peer.id) || null]))
}

/** Returns the warning for a node that may have moved instead, or null. */
export function describeRelocation(id: NodeId, relocated: Relocated): string | null {
  const others = [...relocated.keys()].filter((each) => each !== id)
  if (others.length === 0) return null
  return (
    `node ${id} does not try the stored addresses of ${others.map((each) => quote(each)).join(', ')}, because ` +
    'all of its configured addresses are new, so its data may be a copy. If it is, give it another cluster name before ' +
    'its next restart. If it is not, and those members have not moved, list their stored addresses in ' +
    'contacts, and restart the node'
  )
}

/** Programs keep passing outdated lists, so this node's own entry must be known to be current. */
function isOwnAddress(listed: string, { id, address, transport }: Self, stored: Stored): boolean {
  if (address) return listed === address
  const history = storedMemberships(stored)
  const former = history.map(({ membership }) => addressIn(membership.peers, id))
  if (former.includes(listed)) return false
  const bound =
    typeof transport.address === 'function' ? String(transport.address()).split(',') : []
  const lead = similarity(listed, bound) - similarity(former.at(-1) ?? '', bound)
  // Without evidence from the transport, only a complete history proves that the entry is not outdated.
  return lead === 0 ? history[0]?.index === 1 : lead > 0
}

/** The port alone counts too, because a transport often listens on a wildcard host. */
function similarity(address: string, bound: readonly string[]): number {
  if (bound.includes(address)) return 2
  return bound.some((each) => each.split(':').at(-1) === address.split(':').at(-1)) ? 1 : 0
}

function addressIn(peers: readonly Peer[], id: NodeId): string | undefined {
  return peers.findLast((peer) => peer.id === id)?.address
}
