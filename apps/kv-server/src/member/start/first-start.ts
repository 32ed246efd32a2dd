/** Initializes a data directory: bootstraps or joins a cluster, and creates the Raft log. */
import { isDeepStrictEqual } from 'node:util'
import type { SnapshotMeta, Storage, Stored } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'
import { resolveInitialCluster, type InitialMember } from '../config/initial-cluster.ts'
import {
  DirectoryError,
  type Identity,
  recordIdentity,
  reportFailure,
  storageLocation,
} from '../data-dir/identity.ts'
import { forgetRestored, readRestored, type Restored } from '../data-dir/restored.ts'
import { discoverInitialCluster, type DiscoveryOptions } from '../discovery/discover.ts'
import { toInitialMembership } from '../peers/addresses.ts'
import { autoJoin } from '../peers/auto-join.ts'
import { bootstrapOrJoin, type JoinContext } from '../peers/joining.ts'
import { applyRootPassword, checkBootstrapPassword, discardUnfinishedAuth } from './initial-auth.ts'

export interface FirstStartContext extends DiscoveryOptions, JoinContext {
  openStorage(
    config: ServerConfig,
    options: { readonly createIfMissing: boolean },
  ): Promise<Storage>
}

export interface FirstStart {
  readonly config: ServerConfig
  readonly identity: Identity
}

/** Creates the Raft log and writes `member.json`. Later starts fail if the log is missing. */
export async function startFirst(
  flags: ServerConfig,
  context: FirstStartContext,
): Promise<FirstStart> {
  const { dataDir } = flags
  const { files, log } = context
  await reportFailure(dataDir, () => discardUnfinishedAuth(flags, files))
  const restored = await reportFailure(dataDir, () => readRestored(dataDir, files))
  const settle = (as: ServerConfig): Promise<ServerConfig> => discoverInitialCluster(as, context)
  const settled =
    restored === null ? await settle(flags) : await resolveRestoredConfig(flags, restored, settle)
  // Run the bootstrap check even after a restore. A restored member must not rejoin its old
  // cluster, because it has lost its persisted vote and its acknowledged log entries.
  const config =
    flags.autoJoin && restored === null
      ? await autoJoin(settled, context)
      : await bootstrapOrJoin(settled, context)
  if (restored === null) checkBootstrapPassword(config)
  await using storage = await context.openStorage(config, { createIfMissing: restored === null })
  const stored = await storage.load()
  checkOwner(config, stored)
  const origin = await applyRootPassword(config, { storage, stored, restored, log })
  if (restored !== null) await setMembership(storage, stored.snapshot, config.initialMembers)
  // Record the peer URLs that were passed to `snapshot restore`, because the stored membership
  // contains them. The current flags may specify different URLs.
  const hasMembership = (restored?.beginning ?? null) !== null
  const advertisePeerUrls = hasMembership ? config.member.peerUrls : config.advertisePeerUrls
  const identity = await recordIdentity({ ...config, origin, advertisePeerUrls }, files)
  await forgetRestored(dataDir, files)
  return { config: { ...config, origin }, identity }
}

/**
 * Checks that the Raft log belongs to this member. If `member.json` is missing, the log may have
 * been copied from another member.
 */
function checkOwner(config: ServerConfig, { owner }: Stored): void {
  const { nodeId } = config.member
  if (owner === undefined || owner === null || owner.node === nodeId) return
  throw new DirectoryError(
    `data directory ${storageLocation(config)} belongs to member ${owner.node}, and this is ${nodeId}`,
  )
}

/**
 * Builds the configuration for the first start after a restore, which always creates a new cluster.
 * Uses the initial members passed to `snapshot restore`, if any. Otherwise uses the startup flags,
 * and adds the snapshot fingerprint to the cluster token so that the old cluster's IDs are not
 * reused.
 */
async function resolveRestoredConfig(
  flags: ServerConfig,
  { isWhole, state, origin, beginning }: Restored,
  settle: (flags: ServerConfig) => Promise<ServerConfig>,
): Promise<ServerConfig> {
  const { dataDir, name, clusterToken, forceNewCluster } = flags
  const directoryError = (why: string): DirectoryError =>
    new DirectoryError(`data directory ${dataDir} ${why}`)
  if (!isWhole)
    throw directoryError('contains an incomplete snapshot: run `coracle snapshot restore` again')
  const founding = { ...flags, origin, isNewCluster: true }
  if (beginning !== null) {
    const { member, initialMembers, clusterId } = resolveInitialCluster(beginning)
    if (member.name !== name && initialMembers.some((each) => each.name === name))
      throw directoryError(
        `was restored for member ${member.name}, but this member is named ${name}`,
      )
    const itself = { ...member, name }
    const members = forceNewCluster ? [itself] : initialMembers
    return { ...founding, member: itself, initialMembers: members, clusterId }
  }
  const { member, initialMembers } = await settle(founding)
  const members = forceNewCluster ? [member] : initialMembers
  const items = members.flatMap((each) => each.peerUrls.map((url) => `${each.name}=${url}`))
  return {
    ...founding,
    ...resolveInitialCluster({
      name,
      'initial-cluster': items.join(','),
      'initial-cluster-token': `${clusterToken}/${state}`,
      'initial-advertise-peer-urls': member.peerUrls.join(','),
    }),
  }
}

/** Rewrites the restored snapshot if its membership differs from `members`. */
async function setMembership(
  storage: Storage,
  meta: SnapshotMeta | null,
  members: readonly InitialMember[],
): Promise<void> {
  const membership = toInitialMembership(members)
  const snapshot = await storage.readSnapshot()
  if (meta === null || snapshot === null || isDeepStrictEqual(meta.membership, membership)) return
  await storage.writeSnapshot({ ...meta, membership }, snapshot.chunks)
}
