/**
 * Checks that a cluster's history still matches its backup, by comparing a sample of writes.
 *
 * Comparing the cluster ID and revision is not enough. A cluster restored from a snapshot file
 * keeps its ID, and reuses revision numbers for different writes.
 */
import { createHash } from 'node:crypto'
import { Code, type EtcdClient, type Pair } from '@coracle/etcd-client'
import { hasCode } from '@coracle/etcd-client/internal'
import { toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import { BACKUP_KEYS, UNKNOWN_CLUSTER_ID } from '@coracle/etcd-protocol/internal'
import type { Header, WriteSample } from '../archive/archive.ts'

/**
 * The result of comparing a cluster with its backup:
 * - `continues`: the backup can resume.
 * - `compacted`: the next revision to back up has been compacted.
 * - `diverged`: the cluster's history differs from the backup.
 */
export type HistoryComparison = 'continues' | 'compacted' | 'diverged'

const REASONS = {
  compacted: 'the cluster compacted revisions that were not yet backed up',
  diverged: 'the cluster was restored or replaced',
  shared:
    'a copy of this cluster has written to the same timeline: give each cluster its own archive',
} as const

/**
 * Thrown when a backup cannot resume from its last revision, for example because the cluster was
 * restored.
 */
export class HistoryError extends Error {
  override readonly name = 'HistoryError'

  constructor(reason: keyof typeof REASONS) {
    super(REASONS[reason])
  }
}

/**
 * Creates a sample of a write, for later comparison with the cluster. `value` is null for a
 * deletion.
 */
export function toWriteSample(
  key: Uint8Array,
  revision: number,
  value: Uint8Array | null,
): WriteSample {
  return [Buffer.from(key).toString('base64'), revision, value === null ? '' : digest(value)]
}

/** Fetches the hex cluster ID and current revision with a linearizable read. */
export async function fetchPosition(
  client: EtcdClient,
  signal: AbortSignal,
): Promise<{ readonly clusterId: string; readonly revision: number }> {
  const request = { key: Buffer.from(BACKUP_KEYS.status), count_only: true }
  const { header } = await client.raw.call('etcdserverpb.KV/Range', request, { signal })
  const id = toUnsigned(header?.cluster_id)
  if (id === UNKNOWN_CLUSTER_ID) throw new Error("the member's cluster ID is not available yet")
  return { clusterId: id.toString(16), revision: toSafeInteger(header?.revision) }
}

/** The IDs of the voting members, in hexadecimal. */
export async function fetchVoters(
  client: EtcdClient,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { members } = await client.members.list({ signal })
  return members.filter(({ isLearner }) => !isLearner).map(({ id }) => id.toString(16))
}

/**
 * Checks whether the backup can resume after `revision`. Compares the cluster ID and sampled writes
 * in the backup with the live cluster.
 */
export async function compareHistory(
  client: EtcdClient,
  { origin, witnesses, revision }: Pick<Header, 'origin' | 'witnesses'> & { revision: number },
  signal: AbortSignal,
): Promise<HistoryComparison> {
  const read = (key: Uint8Array | string, at: number): Promise<Pair | null | 'compacted'> =>
    client.get(key, { revision: at, signal }).catch((error: unknown) => {
      if (hasCode(error, Code.OUT_OF_RANGE)) return 'compacted'
      throw error
    })
  const now = await fetchPosition(client, signal)
  if (now.clusterId !== origin.clusterId || now.revision < revision) return 'diverged'
  for (const sample of witnesses) {
    const [name, changed] = sample
    const key = Buffer.from(name, 'base64')
    const then = await read(key, changed)
    const isContradicted =
      then === 'compacted'
        ? ((await client.get(key, { signal }))?.modRevision ?? changed) < changed
        : toWriteSample(key, then?.modRevision ?? changed, then?.value ?? null).join() !==
          sample.join()
    if (isContradicted) return 'diverged'
  }
  if ((await read(BACKUP_KEYS.status, revision)) !== 'compacted') return 'continues'
  // The last saved revision was compacted, but the next revision may still exist. Older etcd
  // versions omit deletions when a watch starts at the compaction revision. Therefore, resume only
  // if the next revision is a backup status update, which deletes nothing.
  const next = await read(BACKUP_KEYS.status, revision + 1)
  return next !== 'compacted' && next?.modRevision === revision + 1 ? 'continues' : 'compacted'
}

function digest(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('base64url').slice(0, 16)
}
