import type { Command } from '../../src/contracts/state-machine.ts'
import { Gate, ListMachine } from './world.ts'

/** The synced content of a database. */
export interface Database {
  state: readonly string[]
  durableIndex: number
  syncPoint: string | null
}

export function emptyDatabase(): Database {
  return { state: [], durableIndex: 0, syncPoint: null }
}

/** A list in a database. A new instance sees only what was synced, as after a power failure. */
export class SyncedListMachine extends ListMachine {
  readonly database: Database
  readonly syncPoint: string | null
  readonly syncs: Gate = new Gate()
  snapshots = 0
  restores = 0

  constructor(database: Database = emptyDatabase()) {
    super()
    this.database = database
    this.state = [...database.state]
    this.durableIndex = database.durableIndex
    this.syncPoint = database.syncPoint
  }

  override apply(commands: readonly Command[]): readonly string[] | Promise<readonly string[]> {
    this.durableIndex = commands.at(-1)!.index
    return super.apply(commands)
  }

  async saveSyncPoint(syncPoint: string): Promise<void> {
    await this.syncs.pass()
    const { state, durableIndex } = this
    Object.assign(this.database, { state: [...state], durableIndex, syncPoint })
  }

  override async *snapshot(): AsyncGenerator<Uint8Array> {
    this.snapshots += 1
    yield* super.snapshot()
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.restores += 1
    await super.restore(chunks)
  }
}
