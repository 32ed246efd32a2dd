/**
 * Prevents members that were restored from different snapshots from forming a cluster. Every
 * restored log starts at the same index and term, so Raft itself cannot detect that their data
 * differs. In this module, `origin` identifies the snapshot. A cluster that is bootstrapped with a
 * root password also starts from a snapshot.
 */
import { createHash } from 'node:crypto'
import type { RaftNode } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { joinPeerUrls, splitPeerUrls } from './addresses.ts'
import { type StartupContext, whenStopped } from './context.ts'
import { IMPATIENT } from './peer-views.ts'
import type { ClusterView } from './protocol.ts'

const INTERVAL_MS = 500

/** Members store and compare this text, so it must not change. */
const PASSWORD_ORIGIN = 'an empty store with root password fingerprint '

const FILE_PREFIX = ' of file '

export interface OriginFile {
  readonly path: string
  /** A hash of the contents, or null if the file does not exist. */
  readonly digest: string | null
}

/** `file` is recorded for {@link compareOriginFile}. */
export function formatOrigin(checksum: string, revision: number, file?: OriginFile): string {
  const origin = `snapshot ${fingerprint(checksum)} at revision ${revision}`
  if (file === undefined || file.digest === null) return origin
  return `${origin}${FILE_PREFIX}${fingerprint(file.path)}/${fingerprint(file.digest)}`
}

/**
 * Compares a file with the one that the origin names. It is the `same` if it has the same contents,
 * or was deleted from the same path. It is `overwritten` if only its path is the same.
 */
export function compareOriginFile(
  origin: string,
  { path, digest }: OriginFile,
): 'same' | 'overwritten' | 'other' {
  const recorded = origin.split(FILE_PREFIX)[1]
  if (recorded === undefined || (digest !== null && recorded.endsWith(fingerprint(digest))))
    return 'same'
  if (!recorded.startsWith(fingerprint(path))) return 'other'
  return digest === null ? 'same' : 'overwritten'
}

export function formatPasswordOrigin(passwordHash: string): string {
  return PASSWORD_ORIGIN + fingerprint(passwordHash)
}

function fingerprint(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}

/** Whether the cluster was bootstrapped with a root password, rather than restored. */
export function isPasswordOrigin(origin: string | undefined): boolean {
  return origin?.startsWith(PASSWORD_ORIGIN) === true
}

export function isRestoredOrigin(origin: string | undefined): origin is string {
  return origin !== undefined && !isPasswordOrigin(origin)
}

/** Returns a phrase for error messages, such as "was restored from snapshot 1a2b at revision 7". */
export function describeOrigin(origin: string | undefined): string {
  if (origin === undefined) return 'has no record of a restore'
  return `${isPasswordOrigin(origin) ? 'started' : 'was restored'} from ${origin}`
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

interface Comparing extends Pick<ServerConfig, 'dataDir' | 'origin'>, StartupContext {
  /** Whether to leave a peer to the bootstrap check, which may wait for it or join its cluster. */
  readonly isExempt: (view: ClusterView) => boolean
}

/**
 * Checks that the other voters were restored from the same snapshot as this member. Rejects with a
 * {@link DirectoryError} if at least half of the voters used a different snapshot. Resolves once a
 * leader is elected or the node stops.
 */
export async function checkOrigin(
  node: Pick<RaftNode, 'status' | 'stopped'>,
  own: Comparing,
): Promise<void> {
  const stopped = whenStopped(node)
  while ((await sleep(own.environment, INTERVAL_MS, stopped)) && node.status().leader === null) {
    const others = await otherOrigins(node, own)
    if (others.length === 0 || 2 * others.length < node.status().membership.voters.length) continue
    const hasPassword = [own, ...others].some(({ origin }) => isPasswordOrigin(origin))
    const describe = (origin: string | undefined): string =>
      hasPassword && origin === undefined
        ? 'started without a root password'
        : describeOrigin(origin)
    const peers = others.map(({ address, origin }) => `${address} ${describe(origin)}`)
    const problem = `${describe(own.origin)}, but ${peers.join(', and ')}`
    const advice = hasPassword
      ? 'all initial members need the same root password. Correct the setting on each misconfigured member, and empty its data directory unless it has served clients'
      : 'restore all members from the same file, with the same --bump-revision and root password'
    throw new DirectoryError(`data directory ${own.dataDir} ${problem}: ${advice}`)
  }
}

/** Returns the reachable voters whose snapshot origin differs from this member's. */
async function otherOrigins(
  node: Pick<RaftNode, 'status'>,
  { origin, peerClient, isExempt }: Comparing,
): Promise<readonly { address: string; origin: string | undefined }[]> {
  const { id, membership } = node.status()
  const itself = membership.peers.find((peer) => peer.id === id)
  const answers = membership.peers
    .filter((peer) => peer !== itself && membership.voters.includes(peer.id))
    .map(async ({ address }) => {
      const view = await peerClient.fetchView(splitPeerUrls(address), IMPATIENT).catch(() => null)
      if (view === null || view.origin === origin || isExempt(view)) return []
      // Ignore a response that does not list this member. It comes from an unrelated cluster that
      // now uses the peer's address.
      const isMeant = view.members.some(
        ({ peerUrls }) => joinPeerUrls(peerUrls) === itself?.address,
      )
      return isMeant ? [{ address, origin: view.origin }] : []
    })
  return (await Promise.all(answers)).flat()
}
