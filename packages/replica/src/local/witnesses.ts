import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Fingerprint } from '../state/entries.ts'
import type { Fingerprints } from './fingerprints.ts'

/** Compares the fingerprints of other members with those of this replica. */
export class Witnesses {
  /** The members that have reported another fingerprint since the last consistency check. */
  readonly disputing: Set<NodeId> = new Set()
  readonly #fingerprints: Fingerprints
  /** The last batch at which each member had this replica's fingerprint. */
  readonly #matched = new Map<NodeId, LogIndex>()
  /** Fingerprints of this replica's pending batches that other members have applied first. */
  readonly #early = new Map<LogIndex, Map<NodeId, string>>()

  constructor(fingerprints: Fingerprints) {
    this.#fingerprints = fingerprints
  }

  add(member: NodeId, [index, fingerprint]: Fingerprint): void {
    const { past, batchIndex } = this.#fingerprints.lineage
    const own = past.get(index)
    if (own === fingerprint) this.#matched.set(member, Math.max(index, this.indexOf(member)))
    else if (own !== undefined) this.disputing.add(member)
    else if (index > batchIndex)
      this.#early.set(index, (this.#early.get(index) ?? new Map()).set(member, fingerprint))
  }

  /** Compares the fingerprints that arrived before this replica applied the batch. */
  applied(index: LogIndex): void {
    const early = this.#early.get(index)
    this.#early.delete(index)
    early?.forEach((fingerprint, member) => this.add(member, [index, fingerprint]))
  }

  /** Returns the last batch at which the member is known to agree, or 0. */
  indexOf(member: NodeId): LogIndex {
    return this.#matched.get(member) ?? 0
  }

  /** Forgets all reports up to `index`, because this replica's fingerprints start again there. */
  reset(index: LogIndex): void {
    this.#matched.clear()
    this.disputing.clear()
    for (const early of this.#early.keys()) if (early <= index) this.#early.delete(early)
  }
}
