import {
  assert,
  type Command,
  type DurableStateMachine,
  type LogIndex,
  type SnapshotMeta,
  type Storage,
  type StoredSnapshot,
} from '@coracle/raft-core'
import type { VirtualFiles } from '../disk/virtual-files.ts'
import { type Header, type ObservedMachine, splitHeader } from './observed-machine.ts'

type Waiting = { readonly signal: AbortSignal }

/** The files of a node's state machine, and what the simulation knows of its snapshots, over all lives. */
export class StateOnFiles {
  readonly files: VirtualFiles
  /** By the index of the snapshot, from before it is written. */
  readonly headers: Map<LogIndex, Header> = new Map()
  /** Each puts the files back as they were with a snapshot. */
  readonly backups: Map<LogIndex, () => void>
  /** The index of the empty state. */
  readonly originIndex: LogIndex

  constructor(files: VirtualFiles, originIndex: LogIndex) {
    this.originIndex = originIndex
    this.files = files
    this.backups = new Map([0, originIndex].map((index) => [index, files.backUp()]))
  }
}

interface Parts {
  readonly inner: DurableStateMachine
  /** Wraps `inner`. */
  readonly observed: ObservedMachine
  readonly state: StateOnFiles
  readonly disk: Storage
}

/**
 * Observes a state machine under test that keeps its state in files. The properties look at the
 * node's disk, so each of its snapshots is followed by an empty one there.
 */
export class MachineOnFiles implements DurableStateMachine {
  readonly snapshotBase?: () => Uint8Array
  readonly #parts: Parts
  #receivedIndex: LogIndex = 0

  constructor(parts: Parts) {
    this.#parts = parts
    const { inner } = parts
    if (inner.snapshotBase !== undefined) this.snapshotBase = inner.snapshotBase.bind(inner)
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
    // Chunks that are never requested may be released by the garbage collector, which no seed replays.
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

/** Stores the newest snapshot in a new state machine. Returns its index, or 0 if there is none. */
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
