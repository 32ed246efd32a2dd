/** Implements `--force-new-cluster`. */
import { bumpRevision, encodeCommand, type KvStateMachine } from '@coracle/kv-state-machine'
import {
  FROM_ETCD,
  isFollowing,
  MIGRATION_RECORDS,
  ownCommand,
} from '@coracle/kv-state-machine/internal'
import { type FirstCommands, recoverCluster } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError, recordFence } from '../data-dir/identity.ts'
import { REVISION_BUMP } from '../data-dir/initial-state.ts'
import { joinPeerUrls } from '../peers/addresses.ts'
import { hasData } from './has-data.ts'
import { rejectionOptions } from './replacement.ts'
import { openState } from './state.ts'
import { openStorage } from './storage.ts'

/**
 * Forces a single-member cluster, as a last resort after permanent quorum loss. Entries that were
 * not replicated to this member are lost. The removed members' IDs are never reused. `bump` overrides
 * the amount that is added to the revision.
 */
export async function forceNewCluster(
  config: ServerConfig,
  log: Log,
  bump?: number,
): Promise<void> {
  const { member, dataDir } = config
  if (!(await hasData(config)))
    throw new DirectoryError(
      `cannot force a new cluster from ${dataDir}, because this member has never received any data. Nothing was changed. Compare the other members with \`coracle inspect\``,
    )
  await using storage = await openStorage(config)
  await using state = openState(config)
  const members = [{ id: member.nodeId, address: joinPeerUrls(member.peerUrls) }]
  const { previous, position, knownCommitted } = await recoverCluster(storage, {
    id: member.nodeId,
    members,
    commitUncertain: true,
    stateMachine: state.stateMachine,
    firstCommands: raiseRevision(state.stateMachine, member.nodeId, bump),
    ...rejectionOptions(config),
  })
  await recordFence(dataDir, false)
  log.warn(
    {
      'previous-voters': previous.voters,
      'known-committed-index': knownCommitted,
      'recovered-index': position.index - 1,
    },
    'restarted as a one-member cluster; entries that only other members had are lost',
  )
}

/** Raises the revision above those of the lost writes, unless the member cannot have lost any. */
function raiseRevision(state: KvStateMachine, id: string, bump: number | undefined): FirstCommands {
  return async (data) => {
    // This also replays the log into `state`.
    const commands = await bumpRevision({ by: bump ?? REVISION_BUMP })(data)
    // The flag of a single member is often left set, and must not discard the history at each start.
    // A restored member has no records until it has reached a quorum.
    const records = state.members()
    const wasAlone = records.length === 1 && records[0]?.id === id
    // A migration needs the revisions of its source, and has accepted no writes.
    if (bump === undefined && (wasAlone || isFollowing(state))) return []
    // The commands delete all records, but these still hold.
    const kept = [id, FROM_ETCD.id, ...Object.values(MIGRATION_RECORDS)].flatMap(
      (each) => state.member(each) ?? [],
    )
    return [
      ...commands,
      ...kept.map((request) => ownCommand(encodeCommand({ type: 'publish-member', request }))),
    ]
  }
}
