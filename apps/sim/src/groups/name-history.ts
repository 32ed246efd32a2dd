import type { ClusterId } from '@coracle/raft-core'
import type { World } from '../operator/world.ts'

/** Identifies a group by its Raft state, independently of the host's own identities. */
export interface Lineage {
  readonly cluster: ClusterId
  /** Increases with each recovery. */
  readonly epoch: number
}

/** What the result of a call says about its effect. */
export type Outcome = 'done' | 'unknown' | 'rejected'

interface Acknowledgement extends Lineage {
  readonly write: number
  readonly atMs: number
}

interface Deletion {
  /** Set if the call named a group by its identity. */
  readonly named: ClusterId | undefined
  outcome: Outcome
  endMs: number
}

/** Checks the calls that concern one group name, whichever groups have that name. */
export class NameHistory {
  readonly name: string
  /** True if callers pass `fixedMembers` although their members vary, which can make a second group. */
  readonly mayConflict: boolean
  readonly #world: World
  readonly #deletions: Deletion[] = []
  #acknowledged: Acknowledgement[] = []
  /** When the first replica of each cluster was created. */
  readonly #bornAtMs = new Map<ClusterId, number>()
  /** The groups whose deletion has resolved. */
  #deleted: (Lineage & { readonly atMs: number })[] = []

  constructor(world: World, name: string, { mayConflict }: { readonly mayConflict: boolean }) {
    this.#world = world
    this.name = name
    this.mayConflict = mayConflict
  }

  noteReplica(cluster: ClusterId, createdAtMs: number): void {
    this.#bornAtMs.set(cluster, Math.min(createdAtMs, this.#bornAtMs.get(cluster) ?? Infinity))
  }

  noteWrite(write: number, lineage: Lineage, startMs: number): void {
    const world = this.#world
    if (this.#deleted.some((group) => isSame(group, lineage) && group.atMs < startMs))
      world.violated('deletion is permanent', `${this.name} acknowledged write ${write}`)
    const first = this.#acknowledged.findIndex((each) => isSame(each, lineage))
    const successor = this.#acknowledged
      .slice(first < 0 ? Infinity : first)
      .find((each) => !isSame(each, lineage) && each.atMs < startMs)
    const isRelated = successor?.cluster === lineage.cluster
    if (successor !== undefined && (isRelated || !this.mayConflict))
      world.violated('one group per name', `two groups named ${this.name} accept writes`)
    this.#acknowledged.push({ ...lineage, write, atMs: world.clock.now })
  }

  /** Returns a function to call with the outcome, and with the deleted group if that is certain. */
  beginDeletion(named?: ClusterId): (outcome: Outcome, group: Lineage | undefined) => void {
    const deletion: Deletion = { named, outcome: 'unknown', endMs: Infinity }
    this.#deletions.push(deletion)
    return (outcome, group) => {
      const atMs = this.#world.clock.now
      deletion.outcome = outcome
      if (outcome !== 'done') return
      deletion.endMs = atMs
      if (group !== undefined) this.#deleted.push({ ...group, atMs })
    }
  }

  /** A call that was rejected, or that named another group, cannot have deleted this one. */
  mayBeDeleted(cluster: ClusterId): boolean {
    const bornAtMs = this.#bornAtMs.get(cluster) ?? 0
    return this.#deletions.some(
      ({ named = cluster, outcome, endMs }) =>
        outcome !== 'rejected' && named === cluster && endMs >= bornAtMs,
    )
  }

  writesOf(lineage: Lineage): readonly number[] {
    return this.#acknowledged.flatMap((each) => (isSame(each, lineage) ? each.write : []))
  }

  /** After a disaster, only the writes that some directory still has must survive. */
  keepOnly(writes: ReadonlySet<number>, { isRollback }: { readonly isRollback: boolean }): void {
    this.#acknowledged = this.#acknowledged.filter(({ write }) => writes.has(write))
    if (isRollback) this.#deleted = []
  }

  /** `states` has the writes of each remaining group. */
  checkWrites(states: ReadonlyMap<ClusterId, readonly number[]>): void {
    for (const { cluster, write } of this.#acknowledged)
      if (!(states.get(cluster)?.includes(write) ?? this.mayBeDeleted(cluster)))
        this.#world.violated('no lost write', `${this.name} has lost write ${write}`)
  }
}

export function isSame(a: Lineage, b: Lineage | undefined): boolean {
  return a.cluster === b?.cluster && a.epoch === b.epoch
}
