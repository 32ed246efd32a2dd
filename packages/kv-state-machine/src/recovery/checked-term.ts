/**
 * Detects a recovery or restore that did not raise the revision.
 *
 * Both operations raise the Raft term by far more than elections do. `bumpRevision` records the new
 * term in the replicated state, so a term far above the recorded term means that it was not used.
 */
import { RaftError, type RaftNode, type Term } from '@coracle/raft-core'
import type { Warn } from '@coracle/raft-core/checks'
import { RECOVERY_TERM_STEP } from '@coracle/raft-core/internal'
import { encodeRecordCommand, readRecord } from '../cluster/record-codec.ts'
import { ownCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

/**
 * Revisions that are derived from the clock exceed this value, and writes alone do not reach it. It
 * identifies stores that were raised without a record, by `@coracle/embedded`.
 */
const MIN_CLOCK_REVISION = 1e12

const WARNING =
  'this key-value store was apparently recovered or restored without raising its revision, so it ' +
  'may reuse the revisions of lost writes, and fencing tokens may repeat. To raise it and keep the ' +
  'data, stop all members and recover the most recent one with the option ' +
  'firstCommands: bumpRevision(), from @coracle/kv-state-machine. With startEmbedded, call ' +
  'recoverEmbedded instead'

export function encodeCheckedTerm(term: Term): Uint8Array {
  return ownCommand(encodeRecordCommand('checkedTerm', { term }))
}

export function hasTermJumped(stateMachine: KvStateMachine, term: Term): boolean {
  return term - (readRecord(stateMachine, 'checkedTerm')?.term ?? 0) >= RECOVERY_TERM_STEP
}

/**
 * Checks in the background whether revisions may be reused, and warns if so. Records the term, so
 * that later starts do not warn again. `warn` must not throw.
 */
export function warnOfReusedRevisions(
  node: RaftNode,
  stateMachine: KvStateMachine,
  warn: Warn,
): void {
  const { term } = node.status()

  async function check(): Promise<void> {
    if (!hasTermJumped(stateMachine, term)) return
    // This member may not have applied the record yet.
    await node.read()
    if (!hasTermJumped(stateMachine, term)) return
    const hasRecord = readRecord(stateMachine, 'checkedTerm') !== null
    if (hasRecord || stateMachine.revision < MIN_CLOCK_REVISION) warn(WARNING, 'REVISIONS_REUSED')
    await node.propose(encodeCheckedTerm(term))
  }

  check().catch((error: unknown) => {
    // Without a quorum, the term stays unrecorded, and the next start repeats the check.
    if (!(error instanceof RaftError))
      warn(`cannot check for reused revisions: ${String(error)}`, 'REVISIONS_REUSED')
  })
}
