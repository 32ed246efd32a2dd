/** Detects changed peer URLs on restart, and waits for the membership update. */
import { setTimeout } from 'node:timers/promises'
import type { RaftNode } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'
import type { Identity } from '../data-dir/identity.ts'
import { CLUSTER_FLAGS } from '../flags/clustering.ts'
import { joinPeerUrls } from './addresses.ts'

const POLL_MS = 100

/**
 * Returns the new peer address if `--initial-advertise-peer-urls` changed since the last start.
 * Returns null if the flag is unchanged or omitted, so that a restart does not undo a
 * `member update`.
 */
export function findNewAddress(
  { advertisePeerUrls }: Pick<ServerConfig, 'advertisePeerUrls'>,
  identity: Pick<Identity, 'peerUrls'> | null,
): string | null {
  const address = joinPeerUrls(advertisePeerUrls)
  if (identity?.peerUrls === undefined || address === joinPeerUrls(identity.peerUrls)) return null
  return address === CLUSTER_FLAGS['initial-advertise-peer-urls'].default ? null : address
}

/**
 * Waits until the member's new address is committed. Returns false if the Raft node stops first.
 * Uses polling, because the node's `watch` method also reports uncommitted membership changes.
 */
export async function waitForAddressCommit(
  node: Pick<RaftNode, 'id' | 'status' | 'stopped'>,
  address: string,
): Promise<boolean> {
  const stopped = new AbortController()
  const stop = (): void => stopped.abort()
  node.stopped.then(stop, stop)
  do {
    const { membership, membershipIndex, commitIndex } = node.status()
    const isThere = membership.peers.some((peer) => peer.id === node.id && peer.address === address)
    if (isThere && membershipIndex <= commitIndex) return true
  } while (await setTimeout(POLL_MS, true, { signal: stopped.signal }).catch(() => false))
  return false
}
