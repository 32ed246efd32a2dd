/**
 * Joins peer URLs into the comma-separated address stored in the membership. Transports try the
 * URLs in order.
 */
import { bootstrapMembership, type Membership } from '@coracle/raft-core'
import type { InitialMember } from '../config/initial-cluster.ts'

export function joinPeerUrls(urls: readonly string[]): string {
  return urls.join(',')
}

export function splitPeerUrls(address: string): readonly string[] {
  return address.split(',')
}

/** The initial membership of a new cluster. */
export function toInitialMembership(members: readonly InitialMember[]): Membership {
  return bootstrapMembership(
    members.map(({ nodeId, peerUrls }) => ({ id: nodeId, address: joinPeerUrls(peerUrls) })),
  )
}
