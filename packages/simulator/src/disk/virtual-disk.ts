import {
  type Entry,
  type LogIndex,
  type Membership,
  type NodeId,
  ORIGIN,
  type Position,
  type SnapshotMeta,
  type Storage,
  type Term,
} from '@coracle/raft-core'
import type { Random } from '../environment/random.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Fault } from '../environment/faults.ts'
import { HEALTHY, type DiskConditions } from './conditions.ts'
import { Content } from './content.ts'
import type { Disk, DiskHooks } from './disk.ts'
import { DiskSession } from './session.ts'

/**
 * A simulated disk that randomises all behaviour left unspecified by the storage contract. A write
 * becomes durable at a random time before it completes, and is lost if the node crashes first.
 */
export class VirtualDisk implements Disk {
  conditions: DiskConditions
  syncPoint: SnapshotMeta | null = null
  onDurable: (what: 'batch' | 'snapshot') => void = () => {}
  /** If set, each write first waits for this function, to simulate a slow or hung disk. */
  beforeWrite: (() => Promise<void>) | null = null
  /** Whether the snapshots are stored elsewhere, by a durable state machine. */
  isLogOnly = false
  readonly #clock: VirtualClock
  readonly #random: Random
  readonly #immediate: Random
  readonly #injected: (fault: Fault) => void
  readonly #content = new Content()
  #session: DiskSession | null = null

  constructor(parts: {
    readonly clock: VirtualClock
    readonly random: Random
    readonly conditions: DiskConditions
    readonly injected: (fault: Fault) => void
  }) {
    this.#clock = parts.clock
    this.#random = parts.random
    this.#immediate = parts.random.derive('immediate')
    this.conditions = parts.conditions
    this.#injected = parts.injected
  }

  open(hooks: DiskHooks = { persisted() {}, corrupted() {} }): Storage {
    this.crash()
    const parts = {
      disk: this,
      content: this.#content,
      clock: this.#clock,
      random: this.#random,
      immediate: this.#immediate,
      injected: this.#injected,
    }
    const session = new DiskSession({ ...parts, hooks })
    this.#session = session
    return session
  }

  /** Copies the durable content of another disk to this empty disk. */
  copyFrom(source: VirtualDisk): void {
    this.#content.copyFrom(source.#content)
  }

  rot(): void {
    this.#injected('bit rot')
    this.#content.rot(this.#random)
  }

  get isCorrupt(): boolean {
    return this.#content.isCorrupt
  }

  repair(): void {
    if (!this.isCorrupt) return
    this.#injected('disk repaired')
    this.#content.repair()
  }

  endFaults(): void {
    this.conditions = { ...HEALTHY, immediateProbability: this.conditions.immediateProbability }
  }

  crash(): void {
    this.#session?.crash()
    this.#session = null
  }

  get term(): Term {
    return this.#content.hardState.term
  }

  get votedFor(): NodeId | null {
    return this.#content.hardState.votedFor
  }

  get lastIndex(): LogIndex {
    return this.#content.outline.lastIndex
  }

  get compactedIndex(): LogIndex {
    return this.#content.outline.compacted.index
  }

  get lastPosition(): Position {
    const { outline } = this.#content
    const { compacted, lastIndex } = outline
    const term = outline.termAt(lastIndex)
    return later(
      this.#snapshot?.position ?? ORIGIN,
      term === undefined ? compacted : { term, index: lastIndex },
    )
  }

  get snapshotIndex(): LogIndex {
    return this.#snapshot?.position.index ?? 0
  }

  termAt(index: LogIndex): Term | null {
    const { outline } = this.#content
    if (index <= outline.compacted.index || index > outline.lastIndex) return null
    return outline.termAt(index) ?? null
  }

  get memberships(): readonly Entry[] {
    return this.#content.memberships
  }

  get snapshotMembership(): Membership | null {
    return this.#snapshot?.membership ?? null
  }

  get #snapshot(): SnapshotMeta | null {
    return newer(this.#content.snapshot?.meta ?? null, this.syncPoint)
  }
}

/** Returns the sync point, unless the stored snapshot is newer. */
export function newer(
  stored: SnapshotMeta | null,
  syncPoint: SnapshotMeta | null,
): SnapshotMeta | null {
  return (stored?.position.index ?? 0) > (syncPoint?.position.index ?? -1) ? stored : syncPoint
}

/** Returns the more up-to-date of two log positions (§5.4.1). */
export function later(a: Position, b: Position): Position {
  return a.term > b.term || (a.term === b.term && a.index > b.index) ? a : b
}
