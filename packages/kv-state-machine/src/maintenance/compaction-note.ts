/**
 * Records which revision was current at a given time, so that time-based compaction survives
 * restarts and leader changes. For compatibility with all releases, it is stored as member
 * attributes under a reserved id. A leader running 0.3.0 deletes the record, which only delays
 * compaction.
 */
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

export interface CompactionNote {
  readonly revision: number
  /** The writer's wall-clock time, in milliseconds since the Unix epoch. */
  readonly at: number
}

export const COMPACTION_NOTE_ID = 'compaction note'

export function readNote(stateMachine: KvStateMachine): CompactionNote | null {
  const record = stateMachine.member(COMPACTION_NOTE_ID)
  return record && (JSON.parse(record.name) as CompactionNote)
}

export function encodeNote(note: CompactionNote): Uint8Array {
  const request = { id: COMPACTION_NOTE_ID, name: JSON.stringify(note), clientUrls: [] }
  return encodeCommand({ type: 'publish-member', request })
}
