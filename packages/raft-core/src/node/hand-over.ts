import type { NodeOptions } from '../options.ts'
import type { Raft } from '../protocol/raft.ts'
import type { NodeId } from '../types.ts'
import type { Ticking } from './ticking.ts'
import type { Turns } from './turns.ts'

interface Access {
  readonly raft: Raft
  readonly turns: Turns
  readonly ticking: Ticking
  readonly options: Pick<NodeOptions, 'electionTicks'>
}

/**
 * Hands leadership over before a node closes (thesis 3.10). Resolves when another node leads, when no
 * voter replies any more, or after an election timeout: an election would take no longer. Until then
 * the node runs on, because its successor may need its vote.
 */
export async function handOver({ raft, turns, ticking, options }: Access): Promise<void> {
  const deadline = ticking.now + options.electionTicks
  let transferee: NodeId | null = null
  await turns.eventually(() => {
    if (ticking.now >= deadline) return true
    if (raft.role !== 'leader') return raft.leader === null ? null : true
    // A silent voter is not waited for: often the whole cluster is closing.
    const candidates = raft.successors
    const [best] = candidates
    if (best === undefined) return true
    const isLost = transferee !== null && !candidates.includes(transferee)
    if (isLost || !raft.transferring) {
      transferee = raft.transferLeadership(best)
      turns.request()
    }
    return null
  })
}
