import type { NodeId } from '../types.ts'
import { isRecentlyActive } from './check-quorum.ts'
import { send } from './effects.ts'
import { disableLease } from './lease.ts'
import { isResponsive, type Progress } from './progress.ts'
import { progressOf, membership, type RaftState } from './state.ts'

/**
 * The timeout for a leadership transfer triggered by a slow disk, in election timeouts. It is
 * longer than usual so that large in-flight messages can reach the target.
 */
const FORCED_TIMEOUTS = 3

/**
 * Starts a leadership transfer to `to`, or to the best successor (thesis 3.10). The leader stops
 * accepting proposals, brings the transferee up to date, then sends TimeoutNow. Returns the
 * transferee, or null if no voter is eligible.
 */
export function startTransfer(
  raft: RaftState,
  to: NodeId | null,
  { isForced = false }: { readonly isForced?: boolean } = {},
): NodeId | null {
  if (raft.role !== 'leader') return null
  const transferee =
    to ?? rankSuccessors(raft).find((peer) => isRecentlyActive(raft, peer))?.id ?? null
  if (
    transferee === null ||
    transferee === raft.id ||
    !membership(raft).voters.includes(transferee)
  )
    return null
  raft.transfer = { to: transferee, elapsed: 0, timeoutNowSent: false, isForced }
  continueTransfer(raft)
  return transferee
}

/** Sends TimeoutNow after the transferee has the entire log. */
export function continueTransfer(raft: RaftState): void {
  const { transfer } = raft
  if (transfer === null || transfer.timeoutNowSent) return
  if (progressOf(raft, transfer.to)?.matchIndex !== raft.log.lastIndex) return
  disableLease(raft)
  raft.transfer = { ...transfer, timeoutNowSent: true }
  send(raft, { type: 'timeout-now', from: raft.id, to: transfer.to, term: raft.term })
}

/**
 * Resets the leadership transfer timeout when the target acknowledges entries. The timeout is reset
 * only if the whole log has been sent to the target, because a long catch-up would block proposals.
 */
export function extendTransfer({ transfer, log }: RaftState, peer: Progress): void {
  if (transfer?.to === peer.id && peer.nextIndex > log.lastIndex) transfer.elapsed = 0
}

/**
 * Aborts a leadership transfer that has made no progress for an election timeout. The leader then
 * accepts proposals again.
 */
export function tickTransfer(raft: RaftState): void {
  const { transfer, options } = raft
  if (transfer === null) return
  transfer.elapsed += 1
  const timeouts = transfer.isForced && !transfer.timeoutNowSent ? FORCED_TIMEOUTS : 1
  if (transfer.elapsed >= timeouts * options.electionTicks) raft.transfer = null
}

/** Ranks the other voters as successors, by priority and then by replication progress. */
export function rankSuccessors(raft: RaftState): readonly Progress[] {
  return raft.peers
    .filter((peer) => membership(raft).voters.includes(peer.id))
    .sort(
      (a, b) =>
        priorityAsSuccessor(raft, b) - priorityAsSuccessor(raft, a) ||
        b.matchIndex - a.matchIndex ||
        a.silentTicks - b.silentTicks,
    )
}

/**
 * Returns the priority used to choose the next leader. A peer's configured priority counts only if
 * the peer can take over immediately, because proposals are blocked during the transfer.
 */
export function priorityAsSuccessor({ log, options }: RaftState, peer: Progress): number {
  const isClose = peer.matchIndex + options.maxPromotionLag >= log.lastIndex
  return peer.state === 'replicate' && isClose && isResponsive(peer, options) ? peer.priority : 0
}
