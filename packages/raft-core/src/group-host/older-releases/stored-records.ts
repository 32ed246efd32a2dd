/** Reads the record that any release has stored. */
import type { CatalogEntry, GroupDisk } from '../../contracts/group-catalog.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { type GroupRecord, withTombstone } from '../rules/records.ts'

/** A group that was created or deleted without a host has no record, and generation 0. */
export function recordOf({ record, hasStorage }: CatalogEntry): GroupRecord {
  const parsed = JSON.parse(record ?? '{}') as Partial<GroupRecord> & {
    readonly isDeleting?: boolean
  }
  // The record of an unloaded replica is complete, and a host may have 100,000 of them.
  if (parsed.unloadedIn !== undefined && hasStorage && !parsed.isDeleting)
    return parsed as GroupRecord
  // Release 0.8 notes a pending deletion in the record, and not in its tombstone.
  const { isDeleting, ...stored } = parsed
  const defaults = { generation: 0, state: 'live', deleted: [] } as const
  const known = { ...defaults, predatesHost: record === null, ...stored } as GroupRecord
  const latest = isDeleting === true ? known.deleted.at(-1) : undefined
  const current = latest ? withTombstone(known, { ...latest, isPending: true }) : known
  return hasStorage ? current : ({ ...current, state: 'gone' } as GroupRecord)
}

/** A directory that no host has used names its process only in its groups. */
export async function findOwner(
  disk: GroupDisk,
  groups: readonly CatalogEntry[],
): Promise<NodeId | undefined> {
  const first = groups.find(({ hasStorage }) => hasStorage)
  if (first === undefined) return undefined
  await using storage = disk.group(first.name, { createIfMissing: false })
  // A group that cannot be loaded is reported when it is started.
  const [loaded] = await Promise.allSettled([storage.load()])
  const owner = loaded.status === 'fulfilled' ? loaded.value.owner?.node : undefined
  return owner && processOf(owner)
}
