/**
 * A revision and the time at which it was current. It is replicated, so that time-based compaction
 * continues across restarts and leader changes.
 *
 * It is stored as a dummy cluster member, which older releases can read. A 0.3.0 leader deletes it,
 * but that only delays the next compaction.
 */
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

export interface RevisionTimestamp {
  readonly revision: number
  /** The writer's wall-clock time, in milliseconds since the Unix epoch. */
  readonly at: number
}

export const COMPACTION_NOTE_ID = 'compaction note'

export function readRevisionTimestamp(stateMachine: KvStateMachine): RevisionTimestamp | null {
  const record = stateMachine.member(COMPACTION_NOTE_ID)
  return record && (JSON.parse(record.name) as RevisionTimestamp)
}

export function encodeRevisionTimestamp(note: RevisionTimestamp): Uint8Array {
  const request = { id: COMPACTION_NOTE_ID, name: JSON.stringify(note), clientUrls: [] }
  return encodeCommand({ type: 'publish-member', request })
}
