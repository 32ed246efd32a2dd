/**
 * The identity checks of a handshake. A rejection has no code on the wire, and members of every release
 * recognize it by these phrases, so they must not change.
 */
import type { NodeId } from '../types.ts'

const WRONG_CLUSTER = 'wrong cluster: '
const WRONG_NODE = 'wrong node: '
const DUPLICATE = ', which is this node'

interface Identity {
  readonly cluster: string
  readonly id: NodeId
}

/**
 * Returns why a node rejects a caller, or null. `isSelf` is true if the call comes from the same transport.
 */
export function findCallerMismatch(
  caller: Identity & { readonly to: NodeId; readonly isSelf: boolean },
  { cluster, id }: Identity,
): string | null {
  if (caller.cluster !== cluster)
    return `${WRONG_CLUSTER}node ${escape(caller.id)} belongs to ${escape(caller.cluster)}, but node ${id} to ${cluster}`
  if (caller.to !== id)
    return `${WRONG_NODE}the peer wants to reach ${escape(caller.to)}, this is ${id}`
  if (caller.id !== id) return null
  if (caller.isSelf) return 'the transport has called itself'
  return `duplicate node id: the peer claims to be ${id}${DUPLICATE}`
}

/** Returns why a caller rejects the node that has responded, or null. */
export function findPeerMismatch(peer: Identity, expected: Identity): string | null {
  if (peer.cluster !== expected.cluster)
    return `${WRONG_CLUSTER}the peer belongs to ${escape(peer.cluster)}, not to ${expected.cluster}`
  if (peer.id !== expected.id)
    return `${WRONG_NODE}the peer is ${escape(peer.id)}, not ${expected.id}`
  return null
}

/** A peer chooses its own names, which must not be able to forge a log line. */
function escape(name: string): string {
  return name.replaceAll(/\p{Cc}/gu, encodeURIComponent)
}

/** Classifies the message of a failed handshake, which a transport may have prefixed. */
export function parseMismatch(message: string): 'cluster' | 'node' | 'duplicate' | null {
  if (message.endsWith(DUPLICATE)) return 'duplicate'
  if (message.includes(WRONG_NODE)) return 'node'
  return message.includes(WRONG_CLUSTER) ? 'cluster' : null
}
