import type { NodeOptions } from '../options.ts'
import type { Raft } from '../protocol/raft.ts'
import type { NodeId } from '../types.ts'
import type { Ticking } from './ticking.ts'
import type { Turns } from './turns.ts'

/** A voter that misses more heartbeats is not waited for: often the whole cluster is closing. */
const MAX_MISSED_HEARTBEATS = 2

interface Access {
  readonly raft: Raft
  readonly turns: Turns
  readonly ticking: Ticking
  readonly options: Pick<NodeOptions, 'electionTicks' | 'heartbeatTicks'>
}

/**
 * Hands leadership over before a node closes (thesis 3.10). Resolves when another node leads, when no
 * voter replies any more, or after an election timeout: an election would take no longer. Until then
 * the node runs on, because its successor may need its vote.
 */
export async function handOver(access: Access): Promise<void> {
  const { raft, turns, ticking, options } = access
  const deadline = ticking.now + options.electionTicks
  let transferee: NodeId | null = null
  await turns.eventually(() => {
    if (ticking.now >= deadline) return true
    if (raft.role !== 'leader') return raft.leader === null ? null : true
    const candidates = successors(access)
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

/** The voters that could take over from this node, the best first; none unless it leads. */
export function successors({ raft, options }: Access): readonly NodeId[] {
  const maxSilentTicks = MAX_MISSED_HEARTBEATS * options.heartbeatTicks
  return raft.peers
    .filter(
      (peer) => raft.membership.voters.includes(peer.id) && peer.silentTicks <= maxSilentTicks,
    )
    .sort((a, b) => b.matchIndex - a.matchIndex || a.silentTicks - b.silentTicks)
    .map((peer) => peer.id)
}
