/** Detects changed peer URLs on restart, and waits for the membership update. */
import type { Environment, RaftNode } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import type { ServerConfig } from '../config/config.ts'
import { type Identity, recordPeerUrls } from '../data-dir/identity.ts'
import { CLUSTER_FLAGS } from '../flags/clustering.ts'
import { joinPeerUrls } from './addresses.ts'
import { type StartupContext, whenStopped } from './context.ts'

const POLL_MS = 100

/**
 * Returns the new peer address if `--initial-advertise-peer-urls` changed since the last start.
 * Returns null if the flag is unchanged or omitted, so that a restart does not undo a
 * `member update`. After an unfinished change, the membership may list either address, so
 * returning to the recorded address is a change too.
 */
export function findNewAddress(
  { advertisePeerUrls }: Pick<ServerConfig, 'advertisePeerUrls'>,
  identity: Pick<Identity, 'peerUrls' | 'isMoving'> | null,
): string | null {
  const address = joinPeerUrls(advertisePeerUrls)
  if (identity?.peerUrls === undefined) return null
  if (address === joinPeerUrls(identity.peerUrls)) return identity.isMoving ? address : null
  return address === CLUSTER_FLAGS['initial-advertise-peer-urls'].default ? null : address
}

/** Persists the new peer URLs once the membership update commits. */
export async function recordNewAddress(
  { node, ready }: { readonly node: RaftNode; readonly ready: Promise<boolean> },
  config: ServerConfig,
  { environment, files, log }: StartupContext,
): Promise<void> {
  const address = joinPeerUrls(config.advertisePeerUrls)
  log.info({ 'peer-urls': address }, 'peer URLs changed; updating the membership')
  // Catch up first, because this member's log may lack a change to another address.
  if (!(await ready) || !(await waitForAddressCommit(node, address, environment))) return
  log.info({ 'peer-urls': address }, 'updated the peer URLs in the membership')
  await recordPeerUrls(config, files).catch((error: unknown) => log.warn(String(error)))
}

/**
 * Waits until the member's new address is committed and on its own disk, from which it advertises the
 * address after a crash. Returns false if the Raft node stops first. Uses polling, because the node's
 * `watch` method also reports uncommitted membership changes.
 */
export async function waitForAddressCommit(
  node: Pick<RaftNode, 'id' | 'status' | 'stopped'>,
  address: string,
  environment: Environment,
): Promise<boolean> {
  const stopped = whenStopped(node)
  do {
    const { membership, membershipIndex, commitIndex, durableIndex } = node.status()
    const isThere = membership.peers.some((peer) => peer.id === node.id && peer.address === address)
    if (isThere && membershipIndex <= Math.min(commitIndex, durableIndex)) return true
  } while (await sleep(environment, POLL_MS, stopped))
  return false
}
