import { beginSnapshot } from '../../contracts/begin-snapshot.ts'
import type { StateMachine } from '../../contracts/state-machine.ts'
import type { Storage, StoredSnapshot } from '../../contracts/storage.ts'
import { assert } from '../../errors.ts'
import type { SnapshotMeta } from '../../types.ts'
import type { Scheduler } from '../scheduler.ts'
import { measured, prefetchFirst, untilAborted } from './snapshot-stream.ts'
import type { SnapshotInterval, StateSnapshots } from './state-snapshots.ts'

/**
 * Handles snapshots for an in-memory state machine. Each snapshot contains the full state. To limit
 * write amplification, the log must grow by the size of the previous snapshot before the next
 * snapshot is taken.
 */
export class MemoryState implements StateSnapshots {
  readonly #storage: Storage
  readonly #machine: StateMachine
  readonly #signal: AbortSignal
  readonly #scheduler: Scheduler
  #isReadingState = false

  constructor(storage: Storage, machine: StateMachine, signal: AbortSignal, scheduler: Scheduler) {
    this.#storage = storage
    this.#machine = machine
    this.#signal = signal
    this.#scheduler = scheduler
  }

  get isReadingState(): boolean {
    return this.#isReadingState
  }

  prepare(): Promise<void> | undefined {
    const preparing = this.#machine.prepareSnapshot?.()
    if (preparing === undefined) return undefined
    this.#isReadingState = true
    return Promise.resolve(preparing).then(() => this.#resume())
  }

  canTake(): boolean {
    return this.#machine.canSnapshot?.() ?? true
  }

  take(meta: SnapshotMeta): Promise<SnapshotInterval> {
    const { chunks, isLive } = beginSnapshot(this.#machine)
    this.#isReadingState = isLive
    return this.write(
      meta,
      untilAborted(isLive ? this.#thenResume(chunks) : prefetchFirst(chunks), this.#signal),
      0,
    )
  }

  /**
   * Yields the snapshot chunks, then resumes applying commands without waiting for the snapshot to
   * be synced to disk.
   */
  async *#thenResume(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* chunks
    this.#resume()
  }

  #resume(): void {
    this.#isReadingState = false
    this.#scheduler.request()
  }

  async write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    after: number,
  ): Promise<SnapshotInterval> {
    const size = { bytes: after }
    await this.#storage.writeSnapshot(meta, measured(chunks, size), { after })
    return size.bytes
  }

  dropUnfinished(): Promise<void> {
    return this.#storage.dropUnfinished()
  }

  base(): null {
    return null
  }

  read(): Promise<StoredSnapshot | null> {
    return this.#storage.readSnapshot()
  }

  async restore(): Promise<void> {
    await restoreSnapshot(this.#storage, this.#machine, this.#signal)
  }
}

/**
 * Restores the state machine from the latest stored snapshot. Resolves with the snapshot size in
 * bytes.
 */
export async function restoreSnapshot(
  storage: Storage,
  machine: StateMachine,
  signal: AbortSignal,
): Promise<SnapshotInterval> {
  const snapshot = await storage.readSnapshot()
  assert(snapshot !== null, 'the snapshot that replaces the log is stored')
  const size = { bytes: 0 }
  await machine.restore(measured(untilAborted(snapshot.chunks, signal), size))
  return size.bytes
}
