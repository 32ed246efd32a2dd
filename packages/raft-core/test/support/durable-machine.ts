import type { DurableStateMachine } from '../../src/contracts/durable-state-machine.ts'
import type { StoredSnapshot } from '../../src/contracts/storage.ts'
import type { SnapshotMeta } from '../../src/types.ts'
import type { DiskSnapshot } from './disk.ts'
import { read, text } from './messages.ts'
import { Gate, ListMachine } from './world.ts'

/** The persistent state of a {@link DurableListMachine}. */
export interface StateDisk {
  snapshot: DiskSnapshot | null
}

type Stopping = Parameters<DurableStateMachine['persist']>[1]

/** A durable state machine that stores a list of commands. */
export class DurableListMachine extends ListMachine implements DurableStateMachine<string> {
  readonly disk: StateDisk
  readonly persists: Gate = new Gate()
  /** The outcome of each `writeSnapshot` call. */
  readonly received: ('storing' | 'stored' | Error)[] = []
  /** Number of concurrent snapshot writes. The contract allows at most one. */
  #writing = 0

  constructor(disk: StateDisk = { snapshot: null }) {
    super()
    this.disk = disk
  }

  override snapshot(): never {
    throw new Error('a durable state machine is not asked for a copy of its state')
  }

  override restore(): never {
    throw new Error('a durable state machine is not restored from a copy of its state')
  }

  async loadSnapshot(): Promise<SnapshotMeta | null> {
    await this.adopt()
    return this.disk.snapshot?.meta ?? null
  }

  persist(meta: SnapshotMeta, { signal }: Stopping): Promise<number> {
    const bytes = text(JSON.stringify(this.state))
    return this.#exclusively(async () => {
      await this.persists.pass()
      signal.throwIfAborted()
      this.disk.snapshot = { meta, bytes }
      return bytes.length
    })
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    const { snapshot } = this.disk
    if (snapshot === null) return null
    const { meta, bytes } = snapshot
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield bytes
    }
    return { meta, bytes: bytes.length, chunks: chunks() }
  }

  writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const call = this.received.push('storing') - 1
    return this.#exclusively(async () => {
      try {
        let words = ''
        for await (const chunk of chunks) words += read(chunk)
        this.disk.snapshot = { meta, bytes: text(words) }
        this.received[call] = 'stored'
      } catch (error) {
        this.received[call] = error as Error
        throw error
      }
    })
  }

  async adopt(): Promise<void> {
    const { snapshot } = this.disk
    this.state = snapshot === null ? [] : (JSON.parse(read(snapshot.bytes)) as string[])
  }

  async #exclusively<Value>(write: () => Promise<Value>): Promise<Value> {
    if (this.#writing > 0) throw new Error('another snapshot is being written')
    this.#writing += 1
    try {
      return await write()
    } finally {
      this.#writing -= 1
    }
  }
}
