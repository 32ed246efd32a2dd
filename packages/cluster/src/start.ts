import type { RunningMember } from './member/member.ts'
import { startInThisThread } from './member/start-member.ts'
import type { MemberOptions } from './options.ts'
import { startInWorker } from './thread/main/start-in-worker.ts'

/**
 * Starts a member, which bootstraps, joins or rejoins a cluster. Resolves once the member has
 * caught up and, if the cluster needs another voter, been promoted. Waits for peers until `signal`
 * aborts, and logs what it is waiting for.
 *
 * Rejects with a TypeError or RangeError for an unknown or invalid option, with `REMOVED` if the
 * member was removed, or with `WRONG_STORAGE` if the storage is a copy of a running member's or
 * belongs to a different cluster from its contacts. Errors from `startNode` are propagated.
 *
 * @example
 * await using member = await startMember({ stateMachine, address, founders, secret, location })
 * await member.node.propose(command)
 */
export function startMember<Result>(
  options: MemberOptions<Result>,
): Promise<RunningMember<Result>> {
  return options?.workerThread === true ? startInWorker(options) : startInThisThread(options)
}
