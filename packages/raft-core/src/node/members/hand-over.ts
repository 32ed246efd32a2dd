import type { NodeOptions } from '../../options.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { NodeId } from '../../types.ts'
import type { Ticker } from '../scheduling/ticker.ts'
import type { Scheduler } from '../scheduling/scheduler.ts'

interface NodeContext {
  readonly raft: Raft
  readonly scheduler: Scheduler
  readonly ticker: Ticker
  readonly options: Pick<NodeOptions, 'electionTicks'>
}

/**
 * Transfers leadership before shutdown (thesis 3.10). This node keeps running during the transfer,
 * so that it can vote for the new leader.
 *
 * Resolves when another node becomes leader, or when no other voter is responsive. Waits at most
 * one election timeout, because a normal election would take no longer.
 */
export async function handOver({ raft, scheduler, ticker, options }: NodeContext): Promise<void> {
  const deadline = ticker.now + options.electionTicks
  let transferee: NodeId | null = null
  await scheduler.waitFor(() => {
    if (ticker.now >= deadline) return true
    if (raft.role !== 'leader') return raft.leader === null ? null : true
    // Do not wait for unresponsive voters, because the whole cluster may be shutting down.
    const candidates = raft.successors
    const [best] = candidates
    if (best === undefined) return true
    const isLost = transferee !== null && !candidates.includes(transferee)
    if (isLost || !raft.transferring) {
      transferee = raft.transferLeadership(best)
      scheduler.request()
    }
    return null
  })
}
