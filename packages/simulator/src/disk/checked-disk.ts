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
  wrapStorage,
} from '@coracle/raft-core'
import type { Random } from '../environment/random.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Fault } from '../environment/faults.ts'
import { CheckedStorage, type InFlight } from './checked-storage.ts'
import { HEALTHY, type DiskConditions } from './conditions.ts'
import { DiskFailure } from './content.ts'
import type { Disk, DiskHooks } from './disk.ts'
import { StorageModel } from './storage-model.ts'
import type { StorageWorld, TestedDisk } from './under-test.ts'
import { later, newer } from './virtual-disk.ts'

/**
 * Wraps a user-supplied disk and tracks its expected contents in a reference model. Data loaded
 * after a restart must match the model. Invariant checks read from the model.
 */
export class CheckedDisk implements Disk {
  conditions: DiskConditions
  syncPoint: SnapshotMeta | null = null
  onDurable: (what: 'batch' | 'snapshot') => void = () => {}
  readonly clock: VirtualClock
  readonly random: Random
  readonly breach: (why: string) => void
  model: StorageModel = new StorageModel()
  readonly #injected: (fault: Fault) => void
  readonly #inner: TestedDisk
  #session: CheckedStorage | null = null
  /** Crash counter. A sync started before the latest crash never settles. */
  #crashes = 0
  #interrupted: InFlight | null = null

  constructor(parts: {
    readonly id: NodeId
    readonly clock: VirtualClock
    readonly random: Random
    readonly conditions: DiskConditions
    readonly injected: (fault: Fault) => void
    readonly open: (world: StorageWorld) => TestedDisk
    readonly breach: (why: string) => void
  }) {
    this.clock = parts.clock
    this.random = parts.random
    this.conditions = parts.conditions
    this.breach = parts.breach
    this.#injected = parts.injected
    this.#inner = parts.open({
      id: parts.id,
      sync: () => this.#sync(),
      delay: () => this.#sleep(this.latency() / 2),
    })
  }

  open(hooks: DiskHooks): Storage {
    this.crash()
    const inner = this.#inner.open()
    this.#session = new CheckedStorage(this, inner, hooks)
    return wrapStorage(inner, this.#session)
  }

  crash(): void {
    const session = this.#session
    if (session === null) return
    this.#session = null
    this.#crashes += 1
    const inFlight = session.crash()
    if (inFlight.batch !== null) this.#injected('unsynced write lost')
    if (inFlight.snapshot !== null) this.#injected('snapshot write cut short')
    // A session that crashes before it has loaded has no writes of its own.
    this.#interrupted ??= inFlight
    this.#inner.crash()
  }

  /**
   * After a restart, compares the loaded data with the model to determine which interrupted writes
   * were persisted.
   */
  settle(stored: Parameters<StorageModel['whyNot']>[0]): void {
    const before = this.#interrupted ? withInFlight(this.model, this.#interrupted) : [this.model]
    this.#interrupted = null
    const found = before.find((model) => model.whyNot(stored) === null)
    if (found === undefined) return this.breach(this.model.whyNot(stored) ?? '')
    this.model = found
    found.follow(stored)
  }

  /** Returns a random delay for a read or a write acknowledgement. */
  latency(): number {
    return this.random.exponential(this.conditions.meanLatencyMs / 2)
  }

  async #sleep(delayMs: number): Promise<void> {
    const crashes = this.#crashes
    await this.clock.sleep(delayMs)
    if (crashes !== this.#crashes) await new Promise<never>(() => {})
  }

  async #sync(): Promise<void> {
    const { stallProbability, stallMs, failureProbability } = this.conditions
    const isStalled = this.random.chance(stallProbability)
    if (isStalled) this.#injected('write stalled')
    await this.#sleep(this.latency() + (isStalled ? this.random.next() * stallMs : 0))
    if (!this.random.chance(failureProbability)) return
    this.#injected('write failed')
    throw new DiskFailure('the disk failed to write')
  }

  /** No-op, because the simulator cannot access the raw bytes of a custom disk. */
  rot(): void {}

  repair(): void {}

  endFaults(): void {
    this.conditions = HEALTHY
  }

  get term(): Term {
    return this.model.hardState.term
  }

  get votedFor(): NodeId | null {
    return this.model.hardState.votedFor
  }

  get lastIndex(): LogIndex {
    return this.model.lastIndex
  }

  get compactedIndex(): LogIndex {
    return this.model.compactedIndex
  }

  get lastPosition(): Position {
    const { model } = this
    const index = model.lastIndex
    return later(this.#snapshot?.position ?? ORIGIN, { term: model.termAt(index) ?? 0, index })
  }

  get snapshotIndex(): LogIndex {
    return this.#snapshot?.position.index ?? 0
  }

  termAt(index: LogIndex): Term | null {
    return index <= this.model.compactedIndex ? null : this.model.termAt(index)
  }

  get memberships(): readonly Entry[] {
    return this.model.memberships
  }

  get snapshotMembership(): Membership | null {
    return this.#snapshot?.membership ?? null
  }

  get #snapshot(): SnapshotMeta | null {
    return newer(this.model.snapshot, this.syncPoint)
  }
}

/**
 * Returns every state that the disk may be in after a crash, given that each in-flight write was
 * either persisted or lost.
 */
function withInFlight(
  model: StorageModel,
  { batch, snapshot, compaction }: InFlight,
): readonly StorageModel[] {
  const choices = [
    [null, null],
    [batch, null],
    [null, snapshot],
    [batch, snapshot],
  ] as const
  const states = choices.map((choice) => model.with(choice[0], choice[1]))
  // A model also matches a disk that has compacted less.
  if (compaction !== null) for (const state of states) state.compact(compaction)
  return states
}
