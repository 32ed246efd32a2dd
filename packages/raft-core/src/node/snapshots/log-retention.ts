import type { Trace } from '../../logging/trace.ts'
import type { NodeOptions } from '../../options.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { LogIndex, NodeId } from '../../types.ts'
import type { SafeWarn } from '../../warnings/warnings.ts'
import type { WriteQueue } from '../write-queue.ts'

/**
 * The leader stops retaining entries for a lagging follower if the log grows by more than
 * `GROWTH_PER_ROUND * snapshot size` in one catch-up round.
 */
const GROWTH_PER_ROUND = 2

interface Round {
  /** The log index that the follower must acknowledge to complete this catch-up round. */
  readonly target: LogIndex
  readonly bytesAtStart: number
  ticks: number
}

/** A snapshot transfer. `totalBytes` is 0 until the follower accepts the transfer. */
interface Transfer {
  readonly position: { readonly index: LogIndex }
  readonly totalBytes: number
}

interface Dependencies {
  readonly raft: Raft
  readonly writes: WriteQueue
  readonly applier: { readonly bytesApplied: number }
  readonly options: Pick<NodeOptions, 'snapshotBytes' | 'electionTicks'>
  readonly trace: Trace | null
  readonly report: SafeWarn
}

/**
 * Compacts the log (§7), but retains the entries that a follower will need after it installs a
 * snapshot. Otherwise, under sustained writes, the follower would immediately need another
 * snapshot.
 *
 * The follower's progress is measured in rounds (thesis 4.2.1). The first round sends the snapshot.
 * Each later round sends the entries that were appended in the meantime. Normal compaction resumes
 * in either of these cases:
 *
 * - A round takes less than an election timeout, which means that the follower has caught up.
 * - The log grows by much more than the snapshot size in one round. Sending a new snapshot is then
 *   cheaper, and retaining the log could fill the leader's disk.
 */
export class LogRetention {
  readonly #parts: Dependencies
  readonly #followers = new Map<NodeId, { readonly transfer: Transfer; round: Round }>()
  /** The followers that were reported as too slow, until they catch up or complete a round of entries. */
  #tooSlow: readonly NodeId[] = []
  /**
   * The target index for log compaction. Compaction is deferred while a follower still needs the
   * entries.
   */
  #compactableIndex: LogIndex = 0

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  retainFor(id: NodeId, transfer: Transfer): void {
    this.#followers.set(id, { transfer, round: this.#startRound(transfer.position.index) })
  }

  release(id: NodeId): void {
    this.#followers.delete(id)
  }

  /** Compacts the log up to `index`. Entries that a follower still needs are compacted later. */
  compactUpTo(index: LogIndex): void {
    this.#compactableIndex = Math.max(this.#compactableIndex, index)
    this.#compact()
  }

  tick(): void {
    for (const id of this.#followers.keys()) if (!this.#advance(id)) this.release(id)
    if (this.#tooSlow.length > 0)
      this.#tooSlow = this.#tooSlow.filter(
        (id) => this.#matchIndexOf(id) !== this.#parts.raft.lastIndex,
      )
    this.#compact()
  }

  /**
   * Updates the follower's catch-up progress, and returns whether to keep retaining log entries for
   * it.
   */
  #advance(id: NodeId): boolean {
    const { raft, applier, options, trace } = this.#parts
    const follower = this.#followers.get(id)
    const matchIndex = this.#matchIndexOf(id)
    if (follower === undefined || matchIndex === undefined) return false
    const { round, transfer } = follower
    round.ticks += 1
    if (matchIndex >= round.target) {
      follower.round = this.#startRound(raft.lastIndex)
      if (round.target > transfer.position.index)
        this.#tooSlow = this.#tooSlow.filter((other) => other !== id)
      const isFast = round.target > transfer.position.index && round.ticks < options.electionTicks
      return !isFast && matchIndex < raft.lastIndex
    }
    const limitBytes = GROWTH_PER_ROUND * Math.max(transfer.totalBytes, options.snapshotBytes)
    if (applier.bytesApplied - round.bytesAtStart <= limitBytes) return true
    trace?.({ type: 'peer-fell-behind', node: raft.id, term: raft.term, peer: id, limitBytes })
    if (!this.#tooSlow.includes(id)) this.#reportTooSlow(id)
    return false
  }

  #reportTooSlow(id: NodeId): void {
    const { raft, report } = this.#parts
    this.#tooSlow = [...this.#tooSlow, id]
    report(
      `the log of node ${raft.id} grows faster than ${id} can catch up. Check that member's disk and connection, or reduce the write rate`,
      'FOLLOWER_BEHIND',
    )
  }

  #compact(): void {
    const { raft, writes } = this.#parts
    let index = this.#compactableIndex
    for (const [id, { transfer }] of this.#followers)
      index = Math.min(index, Math.max(transfer.position.index, this.#matchIndexOf(id) ?? index))
    const compacted = raft.compact(index, { force: true })
    if (compacted !== null) writes.compact(compacted)
  }

  #startRound(target: LogIndex): Round {
    return { target, bytesAtStart: this.#parts.applier.bytesApplied, ticks: 0 }
  }

  /**
   * Returns the follower's match index, or undefined if the follower was removed or this node is no
   * longer leader.
   */
  #matchIndexOf(id: NodeId): LogIndex | undefined {
    return this.#parts.raft.peers.find((peer) => peer.id === id)?.matchIndex
  }
}
