import {
  type Command,
  type DurableStateMachine,
  type SnapshotMeta,
  type StateMachine,
  type Storage,
  type StoredSnapshot,
  wrapStorage,
} from '@coracle/raft-core'

/** Makes an in-memory state machine durable by storing its snapshots on the node's disk. */
export class DurableMachine implements DurableStateMachine {
  readonly #inner: StateMachine
  readonly #disk: Storage

  constructor(inner: StateMachine, disk: Storage) {
    this.#inner = inner
    this.#disk = disk
  }

  apply(commands: readonly Command[]): readonly unknown[] | Promise<readonly unknown[]> {
    return this.#inner.apply(commands)
  }

  async loadSnapshot(): Promise<SnapshotMeta | null> {
    const snapshot = await this.#disk.readSnapshot()
    if (snapshot === null) return null
    await this.#inner.restore(snapshot.chunks)
    return snapshot.meta
  }

  async persist(meta: SnapshotMeta): Promise<number> {
    let bytes = 0
    async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        bytes += chunk.length
        yield chunk
      }
    }
    await this.#disk.writeSnapshot(meta, counted(this.#inner.snapshot()))
    return bytes
  }

  readSnapshot(): Promise<StoredSnapshot | null> {
    return this.#disk.readSnapshot()
  }

  writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#disk.writeSnapshot(meta, chunks)
  }

  async adopt(): Promise<void> {
    await this.loadSnapshot()
  }
}

/** Log-only storage for a node with a durable state machine. */
export function logStorage(disk: Storage): Storage {
  return wrapStorage(disk, {
    load: async () => ({ ...(await disk.load()), snapshot: null }),
    writeSnapshot: rejectSnapshot,
    dropUnfinished: rejectSnapshot,
    readSnapshot: async () => null,
  })
}

function rejectSnapshot(): never {
  throw new TypeError('the snapshots belong to the state machine')
}
