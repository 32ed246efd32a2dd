import type { DurableStateMachine, SnapshotMeta, StoredSnapshot } from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { Checkpoints, StoredCheckpoint } from '../engine/checkpoint/checkpoints.ts'
import {
  JobThrottler,
  type Throttle,
  TRANSFER_THROUGHPUT_RATIO,
} from '../engine/gc/job-throttler.ts'
import { decodeBase, encodeBase, NO_BASE } from '../engine/transfer/base.ts'
import { receiveSnapshot } from '../engine/transfer/receive.ts'
import { sendCheckpoint } from '../engine/transfer/send.ts'
import type { ReturnedPairs } from '../kv/returned-pairs.ts'
import type { KvState } from '../snapshot/snapshot-codec.ts'
import type { Run } from '../tasks/run.ts'
import type { IoScheduler } from '../tasks/scheduler.ts'
import type { MachineParts } from './parts.ts'
import { pinnedUntilRead } from './pinned.ts'
import type { StateHolder } from './state-holder.ts'

/** The snapshot methods of a durable state machine. */
export type Snapshots = Required<
  Omit<DurableStateMachine, 'apply' | 'attach' | 'needsInitialSnapshot'>
>

/** Implements Raft snapshots on top of store checkpoints. */
export class DurableSnapshots {
  readonly #state: StateHolder
  readonly #returned: ReturnedPairs
  readonly #checkpoints: Checkpoints<KvState>
  readonly #throttle: Throttle
  /** A received snapshot that has not been installed yet. */
  #received: KvState | null = null

  constructor(
    parts: Pick<MachineParts, 'state' | 'returned'>,
    checkpoints: Checkpoints<KvState>,
    throttle: Throttle,
  ) {
    this.#throttle = throttle
    this.#state = parts.state
    this.#returned = parts.returned
    this.#checkpoints = checkpoints
  }

  /** Returns the snapshot methods, bound to the given scheduler. */
  on(run: Run): Snapshots {
    const { scheduler } = run
    return {
      loadSnapshot: ({ signal }) => this.#load({ scheduler, signal }),
      persist: (meta, { signal }) => this.#persist(meta, { scheduler, signal }),
      snapshotBase: () => encodeBase(this.#checkpoints.newest?.state.view ?? NO_BASE),
      readSnapshot: (base) => this.#read(base, run),
      writeSnapshot: (meta, chunks) => this.#write(meta, chunks, run),
      adopt: ({ signal }) => this.#adopt({ scheduler, signal }),
    }
  }

  async #load(run: Run): Promise<SnapshotMeta | null> {
    const state = await this.#checkpoints.open(this.#state.emptyStore(), run)
    if (state !== null) this.#state.replace(state)
    return this.#checkpoints.newest?.meta ?? null
  }

  async #persist(meta: SnapshotMeta, run: Run): Promise<number> {
    this.#received = null
    this.#checkpoints.disk.checkWritable()
    const unpinResults = this.#returned.takePins()
    const bytes = await this.#checkpoints
      .write(meta, this.#state.current, run)
      .finally(unpinResults)
    await this.#removeUnused(run)
    return bytes
  }

  async #read(encoded: Uint8Array | undefined, run: Run): Promise<StoredSnapshot | null> {
    const { newest } = this.#checkpoints
    if (newest === null) return null
    const base = encoded === undefined ? null : decodeBase(encoded)
    // Pin the checkpoint so that newer checkpoints cannot delete its files mid-transfer.
    const unpin = this.#checkpoints.pin(newest)
    try {
      const snapshot = await (base === null
        ? encodeFullSnapshot(newest, run.scheduler)
        : sendCheckpoint(newest, base, run.scheduler))
      const pace = new JobThrottler(
        this.#state.mvcc.counts,
        this.#throttle,
        TRANSFER_THROUGHPUT_RATIO,
      )
      return { ...snapshot, chunks: pinnedUntilRead(pace.of(snapshot.chunks), unpin) }
    } catch (error) {
      unpin()
      throw error
    }
  }

  async #write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>, run: Run): Promise<void> {
    const checkpoints = this.#checkpoints
    const received = await this.#state
      .load((mvcc) => receiveSnapshot(chunks, { mvcc, checkpoints, run }))
      .catch(async (error: unknown) => {
        // Delete partial files so that retries do not fill the disk.
        await this.#removeUnused(run)
        throw error
      })
    // If writing the checkpoint fails, keep the received files. The checkpoint may have reached the
    // disk despite the error, and would then reference them.
    await checkpoints.write(meta, received, run)
    this.#received = received
  }

  async #adopt(run: Run): Promise<void> {
    assert(this.#received !== null, 'a snapshot is adopted after it was received')
    this.#state.replace(this.#received)
    this.#received = null
    await this.#removeUnused(run)
  }

  #removeUnused(run: Run): Promise<void> {
    return this.#checkpoints.removeUnused(() => this.#state.mvcc.freezeLog(), run)
  }
}

/** Encodes a full snapshot in the in-memory store's format, which every release can read. */
async function encodeFullSnapshot(
  { meta, state }: StoredCheckpoint,
  scheduler: IoScheduler,
): Promise<StoredSnapshot> {
  let bytes = 0
  for await (const chunk of state.encode(state.view, scheduler)) bytes += chunk.byteLength
  return { meta, bytes, chunks: state.encode(state.view, scheduler) }
}
