import {
  bindContext,
  type Closable,
  type Command,
  type DurableStateMachine,
  type StateFiles,
  StorageError,
} from '@coracle/raft-core'
import { checkMethods, checkObject, checkOptional } from '@coracle/raft-core/checks'
import type { KvResult } from '../commands/types.ts'
import { Checkpoints } from '../engine/checkpoint/checkpoints.ts'
import { BackgroundWork } from '../engine/cleaning/background-work.ts'
import type { DiskFault } from '../engine/files/disk-health.ts'
import { Disk } from '../engine/files/disk.ts'
import { FILE_BYTES } from '../engine/sizes.ts'
import { KV_STATE_CODEC } from '../snapshot/frozen-state.ts'
import type { KvState } from '../snapshot/snapshot-codec.ts'
import type { Run } from '../tasks/run.ts'
import type { EventLoop } from '../tasks/scheduler.ts'
import type { MaybePromise } from '../tasks/task.ts'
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
   * Called for every fault of the disk, also for those of work in the background. A read that meets one
   * throws its error. After a failed write, `apply` and `persist` throw it, which stops the node.
   */
  readonly onFault?: (fault: DiskFault) => void
  /** As `onFault`, for fatal corruption only. */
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
): DurableKvStateMachine & Closable {
  checkMethods('files', files, ['names', 'write', 'read', 'readNow', 'remove'])
  checkObject('options', options)
  checkOptional(options, { onFault: 'function', onCorruption: 'function', throttle: 'function' })
  const { cacheBytes = 8 << 20, fileBytes = FILE_BYTES, onFault, onCorruption } = options
  checkInteger({ cacheBytes }, 0)
  checkInteger({ fileBytes }, 1)
  const disk = new Disk(files, {
    onFault: bindContext((fault) => {
      onFault?.(fault)
      const { kind, isFatal, error } = fault
      if (kind === 'corruption' && isFatal && error instanceof StorageError) onCorruption?.(error)
    }),
    isCompacted: (sequence): boolean => machine.store.isCompacted(sequence),
  })
  const checkpoints = new Checkpoints(disk, { cacheBytes, fileBytes }, KV_STATE_CODEC)
  const machine = new DurableKvMachine(checkpoints, options)
  return machine
}

class DurableKvMachine extends KvMachine implements DurableKvStateMachine {
  readonly #checkpoints: Checkpoints<KvState>
  readonly #snapshots: DurableSnapshots
  readonly #background: BackgroundWork
  readonly #disposed = new AbortController()
  readonly #run: Run = { scheduler: this.scheduler, signal: this.#disposed.signal }
  readonly loadSnapshot: Snapshots['loadSnapshot']
  readonly persist: Snapshots['persist']
  readonly snapshotBase: Snapshots['snapshotBase']
  readonly readSnapshot: Snapshots['readSnapshot']
  readonly writeSnapshot: Snapshots['writeSnapshot']
  readonly adopt: Snapshots['adopt']

  constructor(checkpoints: Checkpoints<KvState>, options: DurableKvStateMachineOptions) {
    super(options, checkpoints)
    const throttle = bindContext(options.throttle ?? (() => undefined))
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

  async defragment(): Promise<void> {
    await this.finishCompaction()
    await this.#background.defragment({ ...this.#run, scheduler: this.scheduler })
  }

  override cooperative(loop: EventLoop): CooperativeKvStateMachine & KvOnDisk {
    const base = super.cooperative(loop)
    const run = { ...this.#run, scheduler: this.scheduler }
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
      defragment: () => this.defragment(),
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    this.#disposed.abort()
    this.endReads()
    await this.#background.ended()
    await this.#checkpoints.close()
  }
}
