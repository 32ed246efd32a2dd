/**
 * Recognizes a cluster whose members all start at new addresses. Its data may be a copy, such as a test
 * system, and the original may still run at the stored addresses. Both have the same node ids and cluster
 * id, so a single connection could let the copy take over the original.
 */
import type { Stored } from '../contracts/storage.ts'
import type { NodeId, Peer } from '../types.ts'
import { storedMemberships } from './initial-membership.ts'

/** Returns the `configured` members whose stored addresses must not be tried. */
export function findRelocated(
  { id, address }: { readonly id: NodeId; readonly address?: string | undefined },
  configured: readonly Peer[],
  stored: Stored,
): readonly Peer[] {
  const history = storedMemberships(stored)
  const lists = history.map(({ membership }) => membership.peers)
  const listed = address ? [{ id, address }, ...configured] : configured
  const own = addressIn(listed, id)
  // Programs keep passing outdated lists, so this node's own entry must be known to be current.
  const isCurrent = address
    ? own === address
    : history[0]?.index === 1 && lists.every((peers) => addressIn(peers, id) !== own)
  const hasMoved = (peer: Peer): boolean =>
    (addressIn(listed, peer.id) || peer.address) !== peer.address
  // The latest membership may already have the new addresses of the members that have started.
  const original = lists.findLast(
    (peers) => addressIn(peers, id) !== undefined && peers.every(hasMoved),
  )
  if (!isCurrent || original === undefined) return []
  const current = lists.at(-1) ?? []
  return configured.filter((peer) => {
    const former = addressIn(original, peer.id)
    return former !== undefined && former === addressIn(current, peer.id)
  })
}

function addressIn(peers: readonly Peer[], id: NodeId): string | undefined {
  return peers.findLast((peer) => peer.id === id)?.address
}
