import type { Command, DurableStateMachine, StateFiles, StorageError } from '@coracle/raft-core'
import type { KvResult } from '../commands/types.ts'
import { Checkpoints } from '../engine/checkpoint/checkpoints.ts'
import { BackgroundWork } from '../engine/cleaning/background-work.ts'
import { FILE_BYTES } from '../engine/sizes.ts'
import { KV_STATE_CODEC } from '../snapshot/frozen-state.ts'
import type { KvState } from '../snapshot/snapshot-codec.ts'
import type { Run } from '../tasks/run.ts'
import { type EventLoop, type MaybePromise, synchronous, taskScheduler } from '../tasks/task.ts'
import type { KvStateMachine, KvStateMachineOptions } from './contract.ts'
import type { CooperativeKvStateMachine } from './cooperative-state-machine.ts'
import { DurableSnapshots, type Snapshots } from './durable-snapshots.ts'
import { checkInteger, KvMachine } from './state-machine.ts'

/** What a key-value store on disk has besides the operations of one in memory. */
export interface KvOnDisk extends Required<DurableStateMachine<KvResult>> {
  /**
   * Copies the live records out of all files that contain compacted ones. The next snapshot removes
   * these files. Commands and reads continue meanwhile.
   */
  defragment(): Promise<void>
}

/** The key-value store with its state on disk. */
export interface DurableKvStateMachine extends KvStateMachine, KvOnDisk {
  apply(commands: readonly Command[]): readonly KvResult[]
  cooperative(loop: EventLoop): CooperativeKvStateMachine & KvOnDisk
  /** Ends the work in the background. Call it after the node has stopped and before `files` end. */
  [Symbol.asyncDispose](): Promise<void>
}

export interface DurableKvStateMachineOptions extends KvStateMachineOptions {
  /**
   * How many bytes of the newest data on disk are also kept in memory. Default 8 MiB: the page cache
   * of the system has the rest.
   */
  readonly cacheBytes?: number
  /** The usual size of a file of the history, in bytes. Default 8 MiB. */
  readonly fileBytes?: number
  /**
   * Called when a file is found to be corrupted, also by work in the background. The read that finds
   * it throws the same error.
   */
  readonly onCorruption?: (error: StorageError) => void
  /**
   * Called between the steps of a snapshot transfer and of cleaning, if clients use the store. If it
   * returns a promise, the work rests until that resolves. Work that is not twice as fast as the puts,
   * in bytes, does not rest. Default: no rests.
   */
  readonly throttle?: () => Promise<void> | undefined
}

/**
 * Creates a key-value store with etcd's semantics that keeps its state in `files`. Use it with one
 * node: `loadSnapshot` is called before anything else. The caller disposes the state machine after
 * the node, and then the files.
 */
export function durableKvStateMachine(
  files: StateFiles,
  options: DurableKvStateMachineOptions = {},
): DurableKvStateMachine {
  const { cacheBytes = 8 << 20, fileBytes = FILE_BYTES, onCorruption = () => {} } = options
  checkInteger({ cacheBytes }, 0)
  checkInteger({ fileBytes }, 1)
  const checkpoints = new Checkpoints(
    { files, onCorruption },
    { cacheBytes, fileBytes },
    KV_STATE_CODEC,
  )
  return new DurableKvMachine(checkpoints, options)
}

class DurableKvMachine extends KvMachine implements DurableKvStateMachine {
  readonly #checkpoints: Checkpoints<KvState>
  readonly #snapshots: DurableSnapshots
  readonly #background: BackgroundWork
  readonly #disposed = new AbortController()
  readonly #run: Run = { scheduler: synchronous, signal: this.#disposed.signal }
  /** A defragmentation waits for large commands, so it has to yield to their event loop. */
  #cooperativeRun: Run | null = null
  readonly loadSnapshot: Snapshots['loadSnapshot']
  readonly persist: Snapshots['persist']
  readonly snapshotBase: Snapshots['snapshotBase']
  readonly readSnapshot: Snapshots['readSnapshot']
  readonly writeSnapshot: Snapshots['writeSnapshot']
  readonly adopt: Snapshots['adopt']

  constructor(checkpoints: Checkpoints<KvState>, options: DurableKvStateMachineOptions) {
    super(options, (log) => checkpoints.hold(log))
    const { throttle = () => undefined } = options
    this.#checkpoints = checkpoints
    this.#background = new BackgroundWork(this, checkpoints, throttle)
    this.#snapshots = new DurableSnapshots(this, checkpoints, throttle)
    const own = this.#snapshots.on(this.#run)
    this.loadSnapshot = own.loadSnapshot
    this.persist = own.persist
    this.snapshotBase = own.snapshotBase
    this.readSnapshot = own.readSnapshot
    this.writeSnapshot = own.writeSnapshot
    this.adopt = own.adopt
  }

  override get size(): number {
    return super.size + this.#checkpoints.unusedBytes(this.store.log)
  }

  override apply(commands: readonly Command[]): readonly KvResult[] {
    const results = super.apply(commands)
    this.#background.start(this.#run)
    return results
  }

  defragment(): Promise<void> {
    return this.#background.defragment(this.#cooperativeRun ?? this.#run)
  }

  override cooperative(loop: EventLoop): CooperativeKvStateMachine & KvOnDisk {
    const base = super.cooperative(loop)
    const run = { ...this.#run, scheduler: taskScheduler(loop) }
    this.#cooperativeRun = run
    const afterApply = (results: readonly KvResult[]): MaybePromise<readonly KvResult[]> => {
      this.#background.start(run)
      return this.#background.backpressure?.then(() => results) ?? results
    }
    return {
      ...base,
      ...this.#snapshots.on(run),
      apply(commands) {
        const results = base.apply(commands)
        return results instanceof Promise ? results.then(afterApply) : afterApply(results)
      },
      defragment: () => this.#background.defragment(run),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disposed.abort()
    await this.#background.ended()
  }
}
