/**
 * Prevents members that were restored from different snapshots from forming a cluster. Every
 * restored log starts at the same index and term, so Raft itself cannot detect that their data
 * differs. In this module, `origin` identifies the snapshot.
 */
import { createHash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { RaftNode } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { joinPeerUrls, splitPeerUrls } from './addresses.ts'
import { type PeerRequestOptions, fetchClusterView } from './peer-client.ts'

const INTERVAL_MS = 500
const RESPONSE_TIMEOUT_MS = 2_000

export function formatOrigin(checksum: string, revision: number): string {
  const hash = createHash('sha256').update(checksum).digest('hex')
  return `snapshot ${hash.slice(0, 12)} at revision ${revision}`
}

/** Returns a phrase for error messages, such as "was restored from snapshot 1a2b at revision 7". */
export function describeOrigin(origin: string | undefined): string {
  return origin === undefined ? 'has no record of a restore' : `was restored from ${origin}`
}

/**
 * Returns the cluster name that peers compare in the transport handshake. It consists of the
 * cluster ID and, for a restored cluster, the snapshot identifier. The ID alone is not enough,
 * because restoring different snapshots can produce the same cluster ID.
 */
export function formatClusterName({ clusterId, origin }: ServerConfig): string {
  const id = clusterId.toString(16)
  return origin === undefined ? id : `${id} (restored from ${origin})`
}

interface Comparing
  extends Pick<ServerConfig, 'dataDir' | 'origin'>, Pick<PeerRequestOptions, 'tls'> {
  readonly signal: AbortSignal
}

/**
 * Checks that the other voters were restored from the same snapshot as this member. Rejects with a
 * {@link DirectoryError} if at least half of the voters used a different snapshot. Resolves once a
 * leader is elected or `signal` aborts.
 */
export async function checkOrigin(node: Pick<RaftNode, 'status'>, own: Comparing): Promise<void> {
  for (;;) {
    await setTimeout(INTERVAL_MS, undefined, { ref: false })
    if (own.signal.aborted || node.status().leader !== null) return
    const others = await otherOrigins(node, own)
    if (others.length === 0 || 2 * others.length < node.status().membership.voters.length) continue
    throw new DirectoryError(
      `data directory ${own.dataDir} ${describeOrigin(own.origin)}, but ${others.join(', and ')}: ` +
        'restore all members from the same file, with the same --bump-revision',
    )
  }
}

/** Returns a message for each reachable voter whose snapshot origin differs from this member's. */
async function otherOrigins(
  node: Pick<RaftNode, 'status'>,
  { origin, tls }: Comparing,
): Promise<readonly string[]> {
  const { id, membership } = node.status()
  const itself = membership.peers.find((peer) => peer.id === id)
  const answers = membership.peers
    .filter((peer) => peer !== itself && membership.voters.includes(peer.id))
    .map(async ({ address }) => {
      const view = await fetchClusterView(splitPeerUrls(address), {
        timeoutMs: RESPONSE_TIMEOUT_MS,
        tls,
      })
      if (view === null || view.origin === origin) return []
      // Ignore a response that does not list this member. It comes from an unrelated cluster that
      // now uses the peer's address.
      const isMeant = view.members.some(
        ({ peerUrls }) => joinPeerUrls(peerUrls) === itself?.address,
      )
      return isMeant ? [`${address} ${describeOrigin(view.origin)}`] : []
    })
  return (await Promise.all(answers)).flat()
}
