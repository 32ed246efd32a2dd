/** The comparison of the replicas' states at one entry. */
import type { LogIndex, NodeId } from '@coracle/raft-core'

export interface Comparison {
  /** The index of the check; 0 before the first. */
  readonly index: LogIndex
  readonly voters: readonly NodeId[]
  /** The digests that voters have reported. */
  readonly digests: Map<NodeId, string>
}

/**
 * - `outvoted`: a majority of the voters has another state than this replica.
 * - `disputed`: states differ, and no majority says which is right.
 * - `confirmed`: a majority has the state of this replica.
 */
export type Verdict = 'outvoted' | 'disputed' | 'confirmed' | 'open'

export function verdictOn(own: string, { voters, digests }: Comparison): Verdict {
  const all = [...digests.values()]
  const majority = all.find(
    (digest) => 2 * all.filter((each) => each === digest).length > voters.length,
  )
  if (majority !== undefined) return majority === own ? 'confirmed' : 'outvoted'
  return all.some((digest) => digest !== own) ? 'disputed' : 'open'
}
