/** Distinguishes a member with data from a member that has only waited for its peers. */
import type { ServerConfig } from '../config/config.ts'
import { INITIAL_INDEX } from '../peers/bootstrap-gate.ts'
import { isRestoredOrigin } from '../peers/origin.ts'
import { openStorage } from './storage.ts'

/**
 * Whether a stopped member has received entries from a leader, or was restored from a snapshot.
 * `config` must include the member's stored identity.
 */
export async function hasData(config: ServerConfig): Promise<boolean> {
  await using storage = await openStorage(config)
  const { lastIndex } = await storage.load()
  // The initial index holds either the restored snapshot, or an empty store.
  return isRestoredOrigin(config.origin) ? lastIndex >= INITIAL_INDEX : lastIndex > INITIAL_INDEX
}
