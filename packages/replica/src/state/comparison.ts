/** The comparison of the replicas' states at one entry. */
import type { LogIndex, NodeId } from '@coracle/raft-core'

/**
 * Why a state may not be the cluster's, from the least reason to the most.
 *
 * - `unverified`: it came from a replay that may differ, or it has lost a comparison.
 * - `invalid`: it cannot be encoded, so no other replica could take it.
 * - `contradicted`: a replay has changed what callers were told. It never counts.
 */
export type Doubt = 'unverified' | 'invalid' | 'contradicted'

/** The digest of every state that cannot be encoded. */
export const INVALID = 'invalid'

export interface Comparison {
  /** The index of the check; 0 before the first. */
  readonly index: LogIndex
  readonly voters: readonly NodeId[]
  /** The digests that voters have reported. */
  readonly digests: Map<NodeId, string>
  doubts?: Map<NodeId, Doubt>
  /** The digest that counts for want of a majority. */
  ruling?: string
}

/**
 * - `outvoted`: a majority of the voters has another state than this replica.
 * - `overruled`: no majority agrees, and the leader has chosen another state.
 * - `disputed`: states differ, and nothing says yet which is right.
 * - `confirmed`: the state of this replica counts.
 */
export type Verdict = 'outvoted' | 'overruled' | 'disputed' | 'confirmed' | 'open'

export function verdictOn(own: string, comparison: Comparison): Verdict {
  const agreed = findAgreed(comparison)
  if (agreed === own) return 'confirmed'
  if (agreed !== undefined) return comparison.ruling === undefined ? 'outvoted' : 'overruled'
  return listDigests(comparison, undefined).some((digest) => digest !== own) ? 'disputed' : 'open'
}

/** The digest that counts. Once there is one, it does not change. */
export function findAgreed(comparison: Comparison): string | undefined {
  return comparison.ruling ?? findMajority(listDigests(comparison, undefined), comparison)
}

/** Among the states with the least doubt: that of a majority, else the leader's, else any. */
export function chooseRuling(comparison: Comparison, leader: NodeId): string | undefined {
  const { digests, doubts } = comparison
  for (const doubt of [undefined, 'unverified', 'invalid'] as const) {
    const candidates = listDigests(comparison, doubt)
    const own = doubts?.get(leader) === doubt ? digests.get(leader) : undefined
    if (candidates.length > 0) return findMajority(candidates, comparison) ?? own ?? candidates[0]
  }
  return undefined
}

/** Whether some reported state is in doubt, or differs from another. */
export function isContested({ digests, doubts }: Comparison): boolean {
  return doubts !== undefined || new Set(digests.values()).size > 1
}

function listDigests({ digests, doubts }: Comparison, doubt: Doubt | undefined): readonly string[] {
  return [...digests].filter(([id]) => doubts?.get(id) === doubt).map(([, digest]) => digest)
}

function findMajority(all: readonly string[], { voters }: Comparison): string | undefined {
  return all.find((digest) => 2 * all.filter((each) => each === digest).length > voters.length)
}
