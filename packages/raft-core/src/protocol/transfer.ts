import type { NodeId } from '../types.ts'
import { send } from './effects.ts'
import { disableLease } from './lease.ts'
import { isRecentlyActive, isResponsive, type Progress } from './progress.ts'
import { progressOf, membership, type RaftState } from './state.ts'

/**
 * Leadership transfer to `to`, or to the best successor (thesis 3.10): replicates the whole
 * log to it, then sends TimeoutNow, and rejects proposals meanwhile. Returns the transferee, or
 * null if no voter can take over.
 */
export function startTransfer(
  raft: RaftState,
  to: NodeId | null,
  { isForced = false }: { readonly isForced?: boolean } = {},
): NodeId | null {
  if (raft.role !== 'leader') return null
  const transferee = to ?? rankSuccessors(raft).find(isRecentlyActive)?.id ?? null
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

/** Sends TimeoutNow after the transferee has the whole log. */
export function continueTransfer(raft: RaftState): void {
  const { transfer } = raft
  if (transfer === null || transfer.timeoutNowSent) return
  if (progressOf(raft, transfer.to)?.matchIndex !== raft.log.lastIndex) return
  disableLease(raft)
  raft.transfer = { ...transfer, timeoutNowSent: true }
  send(raft, { type: 'timeout-now', from: raft.id, to: transfer.to, term: raft.term })
}

/** Aborts a transfer that takes longer than an election timeout, and accepts proposals again. */
export function tickTransfer(raft: RaftState): void {
  if (raft.transfer === null) return
  raft.transfer.elapsed += 1
  if (raft.transfer.elapsed >= raft.options.electionTicks) raft.transfer = null
}

/** The other voters, the best successor first: by priority, and then the most up-to-date. */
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

/** Proposals wait during a transfer, so a priority counts only for a peer that can take over at once. */
export function priorityAsSuccessor({ log, options }: RaftState, peer: Progress): number {
  const isClose = peer.matchIndex + options.maxPromotionLag >= log.lastIndex
  return peer.state === 'replicate' && isClose && isResponsive(peer, options) ? peer.priority : 0
}
