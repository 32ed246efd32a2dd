import type {
  AppendBatch,
  Command,
  DurableStateMachine,
  Entry,
  LogIndex,
  Position,
  SnapshotMeta,
  StateMachine,
  Storage,
  Stored,
  StoredSnapshot,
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
export class LogStorage implements Storage {
  readonly #disk: Storage

  constructor(disk: Storage) {
    this.#disk = disk
  }

  async load(): Promise<Stored> {
    return { ...(await this.#disk.load()), snapshot: null }
  }

  append(batch: AppendBatch): Promise<void> | undefined {
    return this.#disk.append(batch)
  }

  entries(
    from: LogIndex,
    to: LogIndex,
    options: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    return this.#disk.entries(from, to, options)
  }

  compact(position: Position): Promise<void> {
    return this.#disk.compact(position)
  }

  writeSnapshot(): never {
    throw new TypeError('the snapshots belong to the state machine')
  }

  dropUnfinished(): never {
    throw new TypeError('the snapshots belong to the state machine')
  }

  async readSnapshot(): Promise<null> {
    return null
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#disk[Symbol.asyncDispose]()
  }
}
