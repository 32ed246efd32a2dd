/** Reads the record that any release has stored. */
import type { CatalogEntry, GroupDisk } from '../../contracts/group-catalog.ts'
import type { Stored } from '../../contracts/storage.ts'
import { addressKnownToPeers } from '../../node/startup/copy-check.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import {
  asLoaded,
  asRemoved,
  type GroupRecord,
  isUnloaded,
  withTombstone,
} from '../rules/records.ts'

/** Limits the groups that `findAddress` loads, because the host's start waits for them. */
const MAX_SEARCHED = 16

/** A replica counts as unloaded only if it was unloaded in `epoch`. */
export function recordOf(
  { record, hasStorage }: CatalogEntry,
  epoch: number | undefined,
): GroupRecord {
  // A group that was created or deleted without a host has no record.
  const stored: GroupRecord =
    record === null
      ? { generation: 0, state: 'live', predatesHost: true, deleted: [] }
      : parseRecord(record)
  if (!hasStorage || stored.state === 'gone') return asRemoved(stored)
  if (stored.state === 'importing') return stored
  // Release 0.9 could begin to recover a replica without loading it.
  const isChanged = stored.recovery !== undefined || stored.isRolledBack === true
  return isUnloaded(stored) && stored.unloadedIn === epoch && !isChanged ? stored : asLoaded(stored)
}

/** Whether the replica was stored as unloaded, even if this run will load it. */
export function wasUnloaded({ record }: CatalogEntry): boolean {
  return record !== null && isUnloaded(parseRecord(record))
}

/** Release 0.8 notes a pending deletion in the record, and not in its tombstone. */
function parseRecord(json: string): GroupRecord {
  const parsed = JSON.parse(json) as GroupRecord & { readonly isDeleting?: boolean }
  if (parsed.isDeleting === undefined) return parsed
  const { isDeleting, ...record } = parsed
  const latest = isDeleting ? record.deleted.at(-1) : undefined
  return latest ? withTombstone(record, { ...latest, isPending: true }) : record
}

/** A directory that no host has used names its process only in its groups. */
export async function findOwner(
  disk: GroupDisk,
  groups: readonly CatalogEntry[],
): Promise<NodeId | undefined> {
  const first = groups.find(({ hasStorage }) => hasStorage)
  if (first === undefined) return undefined
  const owner = (await loadIfReadable(disk, first.name))?.owner?.node
  return owner && processOf(owner)
}

/** Returns the address of this process in the first group that has other members, and whose address matches. */
export async function findAddress(
  disk: GroupDisk,
  groups: readonly CatalogEntry[],
  matches: (address: string) => boolean = () => true,
): Promise<string | undefined> {
  for (const { name } of groups.filter(({ hasStorage }) => hasStorage).slice(0, MAX_SEARCHED)) {
    const stored = await loadIfReadable(disk, name)
    const address = stored?.owner && addressKnownToPeers(stored, stored.owner.node)
    if (address && matches(address)) return address
  }
  return undefined
}

/** A group that cannot be loaded is reported when it is started. */
async function loadIfReadable(disk: GroupDisk, name: string): Promise<Stored | undefined> {
  await using storage = disk.group(name, { createIfMissing: false })
  const [loaded] = await Promise.allSettled([storage.load()])
  return loaded.status === 'fulfilled' ? loaded.value : undefined
}
