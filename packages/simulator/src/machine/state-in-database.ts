import {
  type Command,
  type LogIndex,
  RaftError,
  type SnapshotMeta,
  type StateMachine,
  type Storage,
  wrapStateMachine,
  wrapStorage,
} from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import { Database } from '../disk/database.ts'
import type { Disk } from '../disk/disk.ts'
import type { Fault } from '../environment/faults.ts'
import type { Random } from '../environment/random.ts'

/** The contents of a database. Any workload's state can be rebuilt from a snapshot and commands. */
export interface Version {
  /** The last restored snapshot, or null. */
  readonly base: readonly Uint8Array[] | null
  readonly commands: readonly Command[]
  /** The last command that the data includes. */
  readonly lastIndex: LogIndex
  /** The stored `durableIndex`. The commands after it, up to `lastIndex`, count as failed. */
  readonly storedIndex: LogIndex
  readonly syncPoint: string | null
  /** The last sync point that this node saved, for the invariant checks. A restore keeps it. */
  readonly saved: SnapshotMeta | null
}

export const NO_DATA = { base: null, commands: [], lastIndex: 0 } as const

interface Parts {
  readonly disk: Disk
  readonly random: Random
  readonly injected: (fault: Fault) => void
  /** Whether snapshots may include later commands, which violates the contract. */
  readonly isLate: boolean
  /** Whether other nodes may have another kind of state machine. */
  readonly isMixed: boolean
}

/** The probability of each fault of a copy. */
const COPY_FAULT_PROBABILITY = 0.04

/** The database of a node with sync points, its engine's behaviour and its faults, across restarts. */
export class StateInDatabase {
  database: Database<Version> = new Database<Version>({
    ...NO_DATA,
    storedIndex: 0,
    syncPoint: null,
    saved: null,
  })
  readonly random: Random
  readonly isLate: boolean
  /** Whether `durableIndex` is kept up to date, and not read once. */
  readonly isIndexLive: boolean
  readonly storesFailedIndex: boolean
  /** Whether `snapshot` is a generator, so that the node pauses commands. */
  readonly isSnapshotLive: boolean
  /** True if the node cannot start, because its state is ahead of its log after a late snapshot. */
  isUnusable = false
  /** The node has warned, since it started, that it may apply the commands up to here twice. */
  repeatableIndex: LogIndex = 0
  #hasFaults = true
  readonly #parts: Parts
  #endHangs = (): void => {}
  readonly #hangsEnded = new Promise<void>((resolve) => (this.#endHangs = resolve))

  constructor(parts: Parts) {
    const { random, isLate, isMixed } = parts
    this.#parts = parts
    this.random = random
    this.isLate = isLate
    this.isIndexLive = isLate || random.chance(0.5)
    // Only this kind of state machine ignores a failed command that its snapshot already includes.
    this.storesFailedIndex = random.chance(0.5) || isMixed
    this.isSnapshotLive = !isLate && random.chance(0.3)
  }

  sync(): void {
    this.database.sync()
    this.#parts.disk.syncPoint = this.database.current.saved
  }

  crash(): void {
    this.repeatableIndex = 0
    const before = this.database.current
    this.database = this.database.afterPowerFailure(this.random)
    if (this.database.current !== before) this.#parts.injected('database rolled back')
    this.sync()
  }

  /** Makes `machine` report the stored index and sync point, which is all that recovery reads. */
  forInspection(machine: StateMachine): StateMachine {
    const { storedIndex: durableIndex, syncPoint } = this.database.current
    return wrapStateMachine(machine, { durableIndex, syncPoint, saveSyncPoint() {} })
  }

  endFaults(): void {
    this.#hasFaults = false
  }

  /** Decides whether to inject a fault into a copy of the state. */
  injects(fault: Fault, probability: number = COPY_FAULT_PROBABILITY): boolean {
    if (!this.#hasFaults || !this.random.chance(probability)) return false
    this.#parts.injected(fault)
    return true
  }

  /** Resolves once `endHangs` has been called, because a slow copy may reach its hang only later. */
  hang(): Promise<void> {
    return this.#hangsEnded
  }

  endHangs(): void {
    this.#endHangs()
  }

  /** Makes the storage run out of space during some copies and transfers, and checks each discarded snapshot. */
  withFullDisk(storage: Storage): Storage {
    return wrapStorage(storage, {
      writeSnapshot: (meta, chunks, options) => {
        if (meta.position.index === 0) this.#checkDiscard()
        const isFull = meta.position.index > 0 && this.injects('no space for a copy')
        return storage.writeSnapshot(meta, isFull ? untilFull(chunks) : chunks, options)
      },
    })
  }

  /** A crash at this moment would reveal the same bug, but the window is too short to rely on that. */
  #checkDiscard(): void {
    const { syncPoint, compactedIndex } = this.#parts.disk
    const isCovered = (syncPoint?.position.index ?? 0) >= compactedIndex
    assert(isCovered, 'a snapshot is discarded only after a sync point has replaced it')
  }

  /** After a repeated restore, a node cannot tell a late snapshot from a constant `durableIndex`. */
  handleWarning(message: string): void {
    if (this.isLate && message.includes('applied twice'))
      this.repeatableIndex = this.database.current.storedIndex
  }

  /** Whether a node that failed to start had a valid reason. */
  handleRejection(error: unknown): boolean {
    if (!(error instanceof RaftError) || error.code !== 'WRONG_STORAGE' || !this.isLate)
      return false
    this.isUnusable ||= this.database.current.storedIndex > this.#parts.disk.lastPosition.index
    return this.isUnusable
  }
}

async function* untilFull(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    yield chunk
    break
  }
  throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
}
