import { beginSnapshot, SnapshotTypeError } from '../../contracts/begin-snapshot.ts'
import type { StateMachine } from '../../contracts/state-machine.ts'
import type { Storage, StoredSnapshot } from '../../contracts/storage.ts'
import { assert, InvariantError } from '../../errors.ts'
import { bootstrapMembership, ORIGIN, type SnapshotMeta } from '../../types.ts'
import { measured, prefetchFirst, untilAborted } from './snapshot-stream.ts'
import {
  indexOf,
  type Inspection,
  type RunningNode,
  type SnapshotInterval,
  SnapshotReadError,
  type StateAdapter,
  type StateSnapshots,
} from './state-snapshots.ts'

/** The adapter for a state machine whose snapshots are kept in the Raft storage. */
export function memoryAdapter<Result>(
  machine: StateMachine<Result>,
  { stored, signal }: Inspection,
): StateAdapter<Result> {
  return {
    machine,
    own: null,
    describeGap: () =>
      'the storage has no snapshot of the earlier entries; nothing was changed. If this node last ' +
      'ran with a state machine that is durable (on-disk) or has sync points, the state is in its ' +
      'files: pass that state machine as stateMachine. Otherwise, replace this member',
    async start(storage) {
      const durableIndex = machine.durableIndex ?? 0
      const appliedIndex = indexOf(stored.snapshot)
      if (durableIndex >= appliedIndex) return { appliedIndex: durableIndex, interval: 0 }
      return { appliedIndex, interval: await restoreSnapshot(storage, machine, signal) }
    },
    snapshots: (node) => new MemoryState(machine, node),
  }
}

/**
 * Handles snapshots for an in-memory state machine. Each snapshot contains the full state. To limit
 * write amplification, the log must grow by the size of the previous snapshot before the next
 * snapshot is taken.
 */
export class MemoryState implements StateSnapshots {
  readonly #storage: Storage
  readonly #machine: StateMachine
  readonly #signal: AbortSignal
  readonly #scheduler: RunningNode['scheduler']
  #isReadingState = false

  constructor(machine: StateMachine, { storage, lifetime, scheduler }: RunningNode) {
    this.#storage = storage
    this.#machine = machine
    this.#signal = lifetime.signal
    this.#scheduler = scheduler
  }

  get isReadingState(): boolean {
    return this.#isReadingState
  }

  prepare(): Promise<void> | undefined {
    let preparing: Promise<void> | undefined
    try {
      preparing = this.#machine.prepareSnapshot?.()
    } catch (error) {
      preparing = Promise.reject(error)
    }
    if (preparing === undefined) return undefined
    this.#isReadingState = true
    return Promise.resolve(preparing).then(
      () => this.#resume(),
      (error: unknown) => this.#failRead(error),
    )
  }

  canTake(): boolean {
    return this.#machine.canSnapshot?.() ?? true
  }

  async take(meta: SnapshotMeta): Promise<SnapshotInterval> {
    const chunks = this.#reportingFailure(this.#begin())
    try {
      return await this.write(meta, untilAborted(chunks, this.#signal), 0)
    } catch (error) {
      if (error instanceof SnapshotReadError) await this.dropUnfinished()
      throw error
    }
  }

  #begin(): AsyncIterable<Uint8Array> {
    try {
      const { chunks, isLive } = beginSnapshot(this.#machine)
      this.#isReadingState = isLive
      return isLive ? this.#thenResume(chunks) : prefetchFirst(chunks)
    } catch (error) {
      return this.#failRead(error)
    }
  }

  async *#reportingFailure(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks
    } catch (error) {
      this.#failRead(error)
    }
  }

  #failRead(error: unknown): never {
    if (error instanceof InvariantError || error instanceof SnapshotTypeError) throw error
    this.#resume()
    throw new SnapshotReadError(error)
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

/** Frees the space of the stored snapshot, by replacing it with an empty one at index 0. */
export async function discardSnapshot(storage: Storage): Promise<void> {
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await storage.writeSnapshot(meta, nothing())
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
