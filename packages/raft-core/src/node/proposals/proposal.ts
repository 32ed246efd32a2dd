import { assert, RaftError } from '../../errors.ts'
import { onAbort } from '../../platform/waiting.ts'
import type { LogIndex, Term } from '../../types.ts'
import { catchRejection, warnOfFailure } from '../../warnings/callbacks.ts'
import { COUNTER, type MetricRecorder } from '../metrics/recorder.ts'
import type { Applied } from '../requests.ts'

type Stage = 'queued' | 'forwarded' | 'placed'

/** The state of a pending `propose` call. */
export interface Proposal<Result> {
  /**
   * The command to replicate. Replaced by `NO_COMMAND` to free memory, after which the proposal
   * cannot be retried.
   */
  command: Uint8Array
  /** Sequence number, used to restore the original order when proposals are requeued. */
  readonly serial: number
  /** The tick at which the proposal times out. */
  readonly deadline: number
  /** The proposal's lifecycle stage, or null while it is moving between stages. */
  stage: Stage | null
  /**
   * The term in which the proposal was last forwarded to the leader or appended to the log.
   * Initially 0.
   */
  term: Term
  /** The index at which the proposal was last appended to the log. Initially 0. */
  index: LogIndex
  /** Whether the caller's promise has settled. Later results are ignored. */
  settled: boolean
  /** Optional callback that returns false if the caller cancelled the proposal. */
  isWanted: (() => boolean) | undefined
  /** Whether the proposal is forwarded ahead of the others. */
  readonly isUrgent: boolean
  /** Whether the proposal may resolve before it is applied. */
  readonly isCommitEnough: boolean
  /** Counts the outcome. */
  readonly recorder: MetricRecorder
  resolve: (applied: Applied<Result>) => void
  reject: (reason: unknown) => void
}

export const NO_COMMAND: Uint8Array = new Uint8Array(0)

/**
 * Sets the proposal's stage. Asserts that `leaveStage` was called first, because a proposal in two
 * stages could be appended twice.
 */
export function enterStage<Result>(proposal: Proposal<Result>, stage: Stage): void {
  assert(proposal.stage === null, 'a proposal is in one stage at a time')
  proposal.stage = stage
}

export function leaveStage<Result>(proposal: Proposal<Result>, stage: Stage): void {
  assert(proposal.stage === stage, 'a proposal leaves only the stage that it is in')
  proposal.stage = null
}

export function fulfill<Result>(proposal: Proposal<Result>, applied: Applied<Result>): void {
  if (!proposal.settled) {
    proposal.recorder.count(COUNTER.committedProposals)
    proposal.resolve(applied)
  }
  proposal.settled = true
  // Clear these fields so that the caller's data can be garbage-collected early. The proposal
  // object itself can survive until the next full collection, because V8 keeps references to
  // deleted Map entries after a rehash.
  proposal.command = NO_COMMAND
  proposal.isWanted = undefined
  proposal.resolve = ignore
  proposal.reject = ignore
}

function ignore(): void {}

const warnOfAsyncFailure = /* @__PURE__ */ warnOfFailure('isWanted')

/** Whether the caller still waits. If `isWanted` throws, the proposal rejects with that error. */
export function isAwaited<Result>(proposal: Proposal<Result>): boolean {
  if (proposal.settled) return false
  try {
    const isWanted = proposal.isWanted?.()
    catchRejection(isWanted, warnOfAsyncFailure)
    return isWanted !== false
  } catch (error) {
    fail(proposal, error)
    return false
  }
}

/**
 * Returns false if the proposal is already settled or was cancelled. Also rejects the promise of a
 * cancelled proposal.
 */
export function isStillWanted<Result>(proposal: Proposal<Result>): boolean {
  if (!proposal.settled && !isAwaited(proposal))
    fail(proposal, new RaftError('PROPOSAL_DROPPED', 'the caller cancelled the proposal'))
  return !proposal.settled
}

export function failAsUnknown<Result>(proposal: Proposal<Result>, why: string): void {
  fail(proposal, new RaftError('OUTCOME_UNKNOWN', why))
}

export function fail<Result>(proposal: Proposal<Result>, reason: unknown): void {
  if (proposal.settled) return
  proposal.settled = true
  proposal.recorder.count(COUNTER.failedProposals)
  proposal.reject(reason)
}

/**
 * Returns a proposal that rejects when the signal aborts. A command that was already forwarded or
 * appended may still be applied.
 */
export function withSignal<Result>(
  proposal: Proposal<Result>,
  signal: AbortSignal,
): Proposal<Result> {
  const abort = (): void => fail(cancellable, signal.reason)
  const { resolve, reject } = proposal
  const cancellable: Proposal<Result> = {
    ...proposal,
    resolve: (applied) => {
      stopListening()
      resolve(applied)
    },
    reject: (reason) => {
      stopListening()
      reject(reason)
    },
  }
  const stopListening = onAbort(signal, abort)
  return cancellable
}

export function bytesOf(proposals: readonly { readonly command: Uint8Array }[]): number {
  let bytes = 0
  for (const { command } of proposals) bytes += command.length
  return bytes
}
