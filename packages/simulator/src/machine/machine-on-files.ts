import type {
  Command,
  DurableStateMachine,
  LogIndex,
  SnapshotMeta,
  Storage,
  StoredSnapshot,
} from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { VirtualFiles } from '../disk/virtual-files.ts'
import { type Header, type ObservedMachine, splitHeader } from './observed-machine.ts'

type Waiting = { readonly signal: AbortSignal }

/** A node's state files and snapshot metadata, preserved across restarts. */
export class StateOnFiles {
  readonly files: VirtualFiles
  /**
   * Maps each snapshot's log index to its header. The header is recorded before the snapshot is
   * written.
   */
  readonly headers: Map<LogIndex, Header> = new Map()
  /** Functions that roll the files back to a snapshot, by snapshot index. */
  readonly backups: Map<LogIndex, () => void>
  /** The log index at which the state machine starts, with no data. */
  readonly originIndex: LogIndex

  constructor(files: VirtualFiles, originIndex: LogIndex) {
    this.originIndex = originIndex
    this.files = files
    this.backups = new Map([0, originIndex].map((index) => [index, files.backUp()]))
  }
}

interface Parts {
  readonly inner: DurableStateMachine
  /** A wrapper around `inner` that records applied commands for the invariant checks. */
  readonly observed: ObservedMachine
  readonly state: StateOnFiles
  readonly disk: Storage
}

/**
 * Overrides for a state machine that stores snapshots in its own files. The invariant checks can
 * only see the Raft storage, so this class writes a placeholder there for each snapshot.
 */
export class MachineOnFiles implements DurableStateMachine {
  readonly #parts: Parts
  #receivedIndex: LogIndex = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  apply(commands: readonly Command[]): readonly unknown[] | Promise<readonly unknown[]> {
    return this.#parts.observed.apply(commands)
  }

  async loadSnapshot(waiting: Waiting): Promise<SnapshotMeta | null> {
    const { inner, observed, disk, state } = this.#parts
    const meta = await inner.loadSnapshot(waiting)
    const index = meta?.position.index ?? 0
    const onDisk = (await disk.readSnapshot())?.meta
    const recorded = onDisk?.position.index ?? 0
    if (meta === null && onDisk !== undefined && recorded === state.originIndex) {
      await this.persist(onDisk, waiting)
      return onDisk
    }
    assert(index >= recorded, 'a durable snapshot survives a crash')
    if (meta === null) return null
    if (index > recorded) await this.#record(meta)
    observed.restoredTo(this.#headerAt(index))
    return meta
  }

  async persist(meta: SnapshotMeta, waiting: Waiting): Promise<number> {
    const { inner, observed, state } = this.#parts
    state.headers.set(meta.position.index, observed.header())
    const bytes = await inner.persist(meta, waiting)
    await this.#record(meta)
    return bytes
  }

  async readSnapshot(base?: Uint8Array): Promise<StoredSnapshot | null> {
    const { inner, observed } = this.#parts
    const snapshot = await inner.readSnapshot(base)
    if (snapshot === null) return null
    const header = this.#headerAt(snapshot.meta.position.index)
    // Create the iterator now. A snapshot without an iterator could be released by the garbage
    // collector, whose timing is nondeterministic.
    const body = snapshot.chunks[Symbol.asyncIterator]()
    const chunks = observed.withHeader(header, { [Symbol.asyncIterator]: () => body })
    return { ...snapshot, chunks }
  }

  async writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { inner, state } = this.#parts
    const { header, body } = await splitHeader(chunks)
    state.headers.set(meta.position.index, header)
    await inner.writeSnapshot(meta, body)
    this.#receivedIndex = meta.position.index
    await this.#record(meta)
  }

  async adopt(waiting: Waiting): Promise<void> {
    await this.#parts.inner.adopt(waiting)
    this.#parts.observed.restoredTo(this.#headerAt(this.#receivedIndex))
  }

  #record(meta: SnapshotMeta): Promise<void> {
    const { state, disk } = this.#parts
    state.backups.set(meta.position.index, state.files.backUp())
    return disk.writeSnapshot(meta, nothing())
  }

  #headerAt(index: LogIndex): Header {
    const header = this.#parts.state.headers.get(index)
    assert(header !== undefined, 'a state machine has only snapshots that it was asked to store')
    return header
  }
}

/**
 * Copies the latest snapshot to a new state machine. Returns its index, or 0 if there is no
 * snapshot.
 */
export async function copySnapshot(
  from: DurableStateMachine,
  to: DurableStateMachine,
): Promise<LogIndex> {
  await to.loadSnapshot(new AbortController())
  const snapshot = await from.readSnapshot(to.snapshotBase?.())
  if (snapshot === null) return 0
  await to.writeSnapshot(snapshot.meta, snapshot.chunks)
  return snapshot.meta.position.index
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
