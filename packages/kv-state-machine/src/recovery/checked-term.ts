/**
 * Detects a recovery or restore that did not raise the revision.
 *
 * Both operations raise the Raft term by far more than elections do. `bumpRevision` records the new
 * term in the replicated state, so a term far above the recorded term means that it was not used.
 */
import { RaftError, type RaftNode, type Term } from '@coracle/raft-core'
import { RECOVERY_TERM_STEP } from '@coracle/raft-core/internal'
import { encodeRecordCommand, readRecord } from '../cluster/record-codec.ts'
import { ownCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

/** Terms and revisions that are derived from the clock exceed this value. Normal operation does not reach it. */
export const MIN_CLOCK_COUNTER = 1e12

const WARNING =
  'this key-value store was apparently recovered or restored without raising its revision, so it ' +
  'may reuse the revisions of lost writes, and fencing tokens may repeat. To raise it and keep the ' +
  'data, stop all members and call recoverEmbedded on the most recent one'

export function encodeCheckedTerm(term: Term): Uint8Array {
  return ownCommand(encodeRecordCommand('checkedTerm', { term }))
}

export function hasTermJumped(stateMachine: KvStateMachine, term: Term): boolean {
  return term - (readRecord(stateMachine, 'checkedTerm')?.term ?? 0) >= RECOVERY_TERM_STEP
}

/** `@coracle/embedded` raises the revision of a restored store by the clock, without a record. */
export function mayReuseRevisions(stateMachine: KvStateMachine, term: Term): boolean {
  const hasRecord = readRecord(stateMachine, 'checkedTerm') !== null
  return (
    (hasRecord || stateMachine.revision < MIN_CLOCK_COUNTER) && hasTermJumped(stateMachine, term)
  )
}

/**
 * Checks in the background whether an embedded member may reuse revisions, and warns if so. Records the
 * term, so that later starts do not warn again. `warn` must not throw.
 */
export function warnOfReusedRevisions(
  node: RaftNode,
  stateMachine: KvStateMachine,
  warn: (message: string) => void,
): void {
  const { term } = node.status()

  async function check(): Promise<void> {
    if (!hasTermJumped(stateMachine, term)) return
    // This member may not have applied the record yet.
    await node.read()
    if (!hasTermJumped(stateMachine, term)) return
    if (mayReuseRevisions(stateMachine, term)) warn(WARNING)
    await node.propose(encodeCheckedTerm(term))
  }

  check().catch((error: unknown) => {
    // Without a quorum, the term stays unrecorded, and the next start repeats the check.
    if (!(error instanceof RaftError)) warn(`cannot check for reused revisions: ${String(error)}`)
  })
}
