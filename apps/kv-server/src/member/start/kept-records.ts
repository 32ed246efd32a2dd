import { encodeCommand, type KvStateMachine } from '@coracle/kv-state-machine'
import { FROM_ETCD, MIGRATION_RECORDS, ownCommand } from '@coracle/kv-state-machine/internal'

/** Raising the revision deletes all records. These commands restore those that still hold, and those of `ids`. */
export function encodeKeptRecords(state: KvStateMachine, ids: readonly string[]): Uint8Array[] {
  return [...ids, FROM_ETCD.id, ...Object.values(MIGRATION_RECORDS)]
    .flatMap((id) => state.member(id) ?? [])
    .map((request) => ownCommand(encodeCommand({ type: 'publish-member', request })))
}
