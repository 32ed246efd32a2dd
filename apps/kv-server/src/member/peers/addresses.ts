/**
 * Converts between peer URL lists and Raft member addresses. An address is a comma-separated list
 * of URLs, which the transport tries in order.
 */
import { bootstrapMembership, type Membership } from '@coracle/raft-core'
import type { InitialMember } from '../config/initial-cluster.ts'

export function joinPeerUrls(urls: readonly string[]): string {
  return urls.join(',')
}

export function splitPeerUrls(address: string): readonly string[] {
  return address.split(',')
}

/** Builds the Raft membership for a new cluster. */
export function toInitialMembership(members: readonly InitialMember[]): Membership {
  return bootstrapMembership(
    members.map(({ nodeId, peerUrls }) => ({ id: nodeId, address: joinPeerUrls(peerUrls) })),
  )
}
