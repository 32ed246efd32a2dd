/** Works with processes that have a shared transport, but no host. */
import { RaftError } from '../../errors.ts'
import type { SharedState } from '../../shared-transport/group-transport.ts'
import { parseReplicaId, processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import type { View } from '../view.ts'

/** The record of a replica that was created without a host, or by a peer that has none. */
export const WITHOUT_HOST = { generation: 0, state: 'live', predatesHost: true } as const

/** Whether the process was last seen with only a shared transport. */
export function isWithoutHost({ links }: SharedState, process: NodeId): boolean {
  return links.get(process)?.monitor.kind === 'transport'
}

/** Throws unless the processes of these members can all run them. */
export function checkGenerations(shared: SharedState, ids: readonly NodeId[]): void {
  const outdated = ids.map(processOf).find((process) => isWithoutHost(shared, process))
  if (outdated === undefined || ids.every((id) => parseReplicaId(id).generation === 0)) return
  throw new RaftError(
    'MEMBERSHIP_CHANGE_REFUSED',
    'a process can have a second replica of a group only if all its members run a group host, ' +
      `and ${outdated} does not; nothing was changed`,
  )
}

/**
 * Whether the receiver of a report may have voted in its group, and then lost its directory unnoticed. It
 * must then not help to elect a leader that lacks its entries.
 */
export function mayHaveVotedWithoutHost(
  sender: { readonly predatesHost?: boolean | undefined },
  group: View,
  generation: number,
): boolean {
  return sender.predatesHost === true && generation === 0 && group.cluster !== null
}
