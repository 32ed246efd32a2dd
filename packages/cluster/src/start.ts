import type { AllowUndefined } from '@coracle/raft-core'
import { checkObject } from '@coracle/raft-core/checks'
import { checkCallOptions, copyOptions, guardLog, rejectionOf } from '@coracle/raft-core/internal'
import { consoleLog } from '@coracle/raft-core/log'
import type { Member } from './member/member.ts'
import { isRemoval } from './member/shutdown.ts'
import { startInThisThread } from './member/start-member.ts'
import { MEMBER_OPTIONS } from './options.ts'
import type { MemberOptions } from './options.ts'
import { startInWorker } from './thread/main/start-in-worker.ts'

/**
 * Starts a member, which bootstraps, joins or rejoins a cluster. Resolves once the member has
 * caught up with the leader. If the cluster needs another voter, also waits until the member is
 * promoted. Waits for peers indefinitely unless `signal` aborts, and logs the reason for waiting.
 *
 * Rejects with:
 *
 * - A TypeError or RangeError if an option is unknown or invalid.
 * - `REMOVED` if the member was removed from the cluster.
 * - `WRONG_STORAGE` if the storage belongs to another cluster, was copied from a running member, or is known
 *   to have lost entries. In the last two cases, it stays rejected; see `clearRejection`. A restart can
 *   help only if the error's `reason` is `already-running` or `other-cluster`.
 * - An `InvariantError` with the `reason` `lost-log`, and no `code`, if the member learns during its start
 *   that it has lost entries. Its storage is then rejected.
 * - Any error from `startNode`.
 *
 * @example
 * await using member = await startMember({ stateMachine, address, founders, secret, location })
 * await member.node.propose(command)
 */
export async function startMember<Result>(
  options: AllowUndefined<MemberOptions<Result>>,
): Promise<Member<Result>> {
  checkObject('options', options)
  const start = options.workerThread === true ? startInWorker : startInThisThread
  const member = await start(copyOptions(options, MEMBER_OPTIONS) as MemberOptions<Result>)
  const log = guardLog(options.log ?? consoleLog)
  const report = (cause: Error | null): void => {
    if (cause === null || isRemoval(cause)) return
    const advice = rejectionOf(cause) ? '' : '. Fix the cause, and restart the process'
    const message = `the member has stopped (${String(cause)})${advice}`
    log({ level: 'error', type: 'failed', message, fields: { code: 'NODE_STOPPED' } })
  }
  member.stopped.then(report, report)
  return {
    ...member,
    async remove(id, waiting) {
      checkCallOptions('remove', waiting)
      return await member.remove(id, waiting)
    },
    async leave(waiting) {
      checkCallOptions('leave', waiting)
      return await member.leave(waiting)
    },
    async fetchHealth(waiting) {
      checkCallOptions('fetchHealth', waiting)
      return await member.fetchHealth(waiting)
    },
    async lead(work, waiting) {
      checkCallOptions('lead', waiting)
      return await member.lead(work, waiting)
    },
  }
}
