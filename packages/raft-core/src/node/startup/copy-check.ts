/**
 * Keeps a copy of a member's data, such as a test system, away from the original cluster. The copy has
 * the same node id and cluster id, and would connect to the stored addresses. Its peers would take it for
 * a member that has moved, so that one member could vote twice in a term (§5.2).
 *
 * Neither the data nor the options distinguish a copy from a move. Only the running original does.
 */
import type { Stored } from '../../contracts/storage.ts'
import type { Transport } from '../../contracts/transport.ts'
import { RaftError } from '../../errors.ts'
import type { NodeId } from '../../types.ts'
import { quote } from '../../warnings.ts'
import { storedMemberships } from './initial-membership.ts'

/** Returns the address at which a node's peers know it, or undefined if it has no peers. */
export function addressKnownToPeers(stored: Stored, id: NodeId): string | undefined {
  const peers = storedMemberships(stored).at(-1)?.membership.peers ?? []
  return peers.length > 1 ? peers.find((peer) => peer.id === id)?.address : undefined
}

/**
 * Rejects with `WRONG_STORAGE` if the member runs at its stored address, which becomes the error's
 * `runningAt`.
 */
export async function checkNotCopy(
  transport: Transport,
  id: NodeId,
  address: string | undefined,
): Promise<void> {
  if (!address || !(await transport.isRunningAt?.(address))) return
  const message =
    `a member with the id ${quote(id)} and the same cluster name is already running at ${quote(address)}, ` +
    'so this data appears to be a copy, and was not started. Disable automatic restarts of this process, ' +
    'because it would join the original cluster while that member is down. For a separate system, restore ' +
    'a backup instead, or change the cluster name if your program sets it'
  throw Object.assign(new RaftError('WRONG_STORAGE', message), { runningAt: address })
}
