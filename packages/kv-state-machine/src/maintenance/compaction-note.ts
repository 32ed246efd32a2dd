/**
 * A replicated note of when the store had a revision, which outlives restarts and leaders. It has the
 * form of the attributes of a member that does not exist, so every release applies it alike. A leader
 * of release 0.3.0 removes it, which only delays a compaction.
 */
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

export interface CompactionNote {
  readonly revision: number
  /** In milliseconds since 1970, by the clock of the member that wrote it. */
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
