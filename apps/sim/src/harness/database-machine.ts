import type { Command, RaftNode, StateMachine } from '@coracle/raft-core'
import { Database } from '@coracle/simulator/internal'
import { succeeds } from './requests.ts'
import type { HostWorld } from './world.ts'

/** The state after one transaction. */
export interface Version {
  readonly writes: readonly number[]
  readonly appliedIndex: number
  readonly syncPoint: string | null
}

export function emptyDatabase(): Database<Version> {
  return new Database<Version>({ writes: [], appliedIndex: 0, syncPoint: null })
}

/**
 * Behaves like `SequenceMachine`, but keeps its state in a database and implements sync points. It
 * uses all the freedom that the contract gives: a restore is not atomic, and a snapshot contains the
 * sync point and can fail.
 */
export class DatabaseMachine implements StateMachine<number> {
  readonly durableIndex: number
  readonly syncPoint: string | null
  readonly #world: HostWorld
  readonly #database: Database<Version>

  constructor(world: HostWorld, database: Database<Version>) {
    this.#world = world
    this.#database = database
    this.durableIndex = database.current.appliedIndex
    this.syncPoint = database.current.syncPoint
  }

  /** Makes a linearizable read through `node`. Resolves with null if the read failed. */
  async read(node: RaftNode): Promise<readonly number[] | null> {
    return (await succeeds(node.read())) ? this.#database.current.writes : null
  }

  apply(commands: readonly Command[]): readonly number[] {
    return commands.map(({ index, data: [high = 0, low = 0] }) => {
      const { writes, appliedIndex } = this.#database.current
      if (index <= appliedIndex)
        this.#world.violated('at most once', `entry ${index} was applied again`)
      const write = 256 * high + low
      const next = writes.includes(write) ? writes : [...writes, write]
      this.#database.commit({ writes: next, appliedIndex: index })
      return next.indexOf(write) + 1
    })
  }

  async saveSyncPoint(syncPoint: string): Promise<void> {
    this.#database.commit({ syncPoint })
    await this.#waitForDisk()
    this.#database.sync()
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#encode(this.#database.current)
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let json = ''
    for await (const chunk of chunks) json += new TextDecoder().decode(chunk)
    const version = JSON.parse(json) as Version
    this.#database.commit({ ...version, writes: [] })
    await this.#waitForDisk()
    this.#database.commit(version)
  }

  async *#encode(version: Version): AsyncGenerator<Uint8Array> {
    await this.#waitForDisk()
    if (this.#world.random.chance(0.03)) throw new Error('the temporary directory is full')
    yield new TextEncoder().encode(JSON.stringify(version))
  }

  #waitForDisk(): Promise<void> {
    const { clock, random, disk } = this.#world
    return clock.sleep(random.exponential(2 * disk.meanLatencyMs))
  }
}
