/**
 * The address of a member in the membership: its peer URLs, separated by commas. Transports try them one
 * after the other.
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
