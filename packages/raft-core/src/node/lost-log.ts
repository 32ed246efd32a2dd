import { LostLogError } from '../errors.ts'
import type { NodeOptions } from '../options.ts'
import type { Environment } from '../platform/environment.ts'
import { sleep } from '../platform/waiting.ts'
import type { Raft } from '../protocol/raft.ts'
import type { RejectionRecord } from './startup/rejection.ts'
import type { WriteQueue } from './write-queue.ts'

/**
 * Rejects the storage of a running node that has lost acknowledged entries, and then throws. The rejection is stored
 * first, because any sign of the failure may end the process. `raft` must receive no further input.
 */
export async function rejectLostLog(parts: {
  readonly error: LostLogError
  readonly raft: Raft
  readonly rejection: RejectionRecord
  readonly writes: WriteQueue
  readonly environment: Environment
  readonly options: NodeOptions
  readonly signal: AbortSignal
}): Promise<never> {
  const { error, raft, rejection, writes, environment, options, signal } = parts
  const { hardState, lastIndex } = raft
  const batch = raft.finalWrite()
  const stored = new Promise<string>((resolve) =>
    writes.add(() => rejection.store('lost-log', { hardState, lastIndex }, batch).then(resolve)),
  )
  const timeout = sleep(environment, options.requestTimeoutTicks * options.tickMs, signal)
  const advice = await Promise.race([
    stored,
    timeout.then(() => rejection.describeUnstored('lost-log', 'the write has timed out')),
  ])
  throw new LostLogError({ evidence: error.message, advice })
}
