import {
  type Command,
  type LogIndex,
  type SnapshotMeta,
  type StateMachine,
  wrapStateMachine,
} from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { Database } from '../disk/database.ts'
import { collect, numberOf, type ObservedMachine, replay, splitHeader } from './observed-machine.ts'
import { NO_DATA, type StateInDatabase, type Version } from './state-in-database.ts'

/** Sleeps for about this many disk writes. Never resolves after a power loss. */
type Wait = (writes: number) => Promise<void>

/** Returns the state machine that a node starts with. `observed` must have the database's data. */
export function syncedMachine(
  observed: ObservedMachine,
  state: StateInDatabase,
  wait: Wait,
): StateMachine {
  const machine = wrapStateMachine(observed.inner, new SyncedMachine(observed, state, wait))
  if (!state.isSnapshotLive) return machine
  return wrapStateMachine(machine, {
    async *snapshot() {
      yield* machine.snapshot()
    },
  })
}

/** Gives an in-memory state machine sync points, with all the freedom that the contract allows. */
class SyncedMachine implements StateMachine {
  readonly syncPoint: string | null
  readonly #observed: ObservedMachine
  readonly #state: StateInDatabase
  readonly #database: Database<Version>
  readonly #wait: Wait
  readonly #indexAtStart: LogIndex
  /** The asynchronous call in progress. */
  #call: Promise<unknown> | null = null

  constructor(observed: ObservedMachine, state: StateInDatabase, wait: Wait) {
    this.#observed = observed
    this.#state = state
    this.#database = state.database
    this.#wait = wait
    this.#indexAtStart = state.database.current.storedIndex
    this.syncPoint = state.database.current.syncPoint
  }

  get durableIndex(): LogIndex {
    return this.#state.isIndexLive ? this.#database.current.storedIndex : this.#indexAtStart
  }

  /** Some commands count as failed: their index is not stored, and repeating them has no effect. */
  apply(commands: readonly Command[]): readonly unknown[] | Promise<readonly unknown[]> {
    this.#checkIdle()
    const { storedIndex, lastIndex } = this.#database.current
    const fresh = commands
      .filter(({ index }) => index > this.#state.repeatableIndex)
      .filter(({ index }) => index <= storedIndex || index > lastIndex)
    const commit = (results: readonly unknown[]): readonly unknown[] => {
      for (const command of fresh) this.#commit(command)
      return [...Array.from({ length: commands.length - fresh.length }), ...results]
    }
    const results = this.#observed.apply(fresh)
    return results instanceof Promise ? this.#during(results.then(commit)) : commit(results)
  }

  #commit(command: Command): void {
    const { commands, storedIndex } = this.#database.current
    const storesIndex = this.#state.storesFailedIndex || numberOf(command) % 4 > 0
    this.#database.commit({
      commands: [...commands, command],
      lastIndex: command.index,
      storedIndex: storesIndex ? command.index : storedIndex,
    })
  }

  saveSyncPoint(syncPoint: string): Promise<void> {
    this.#checkIdle()
    this.#database.commit({ syncPoint, saved: JSON.parse(syncPoint) as SnapshotMeta })
    return this.#during(this.#wait(2).then(() => this.#state.sync()))
  }

  snapshot(): AsyncIterable<Uint8Array> {
    this.#checkIdle()
    const { inner } = this.#observed
    // These hooks promise a snapshot of the current state.
    const mayBeLate = this.#state.isLate && !inner.prepareSnapshot && !inner.canSnapshot
    const isLate = mayBeLate && this.#state.injects('snapshot taken late', 0.8)
    return this.#withFaults(isLate ? this.#captureLate() : this.#capture())
  }

  #capture(): AsyncIterable<Uint8Array> {
    const { storedIndex, syncPoint } = this.#database.current
    const hasSyncPoint = syncPoint !== null && this.#state.random.chance(0.5)
    return this.#observed.snapshot({ storedIndex, ...(hasSyncPoint && { syncPoint }) })
  }

  /** Captures the state after the next command, unless none arrives in time. */
  async *#captureLate(): AsyncGenerator<Uint8Array> {
    const { lastIndex } = this.#database.current
    for (let waits = 0; waits < 20 && this.#database.current.lastIndex === lastIndex; waits++)
      await this.#wait(5)
    while (this.#call !== null) await this.#call
    yield* this.#capture()
  }

  async *#withFaults(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const fails = this.#state.injects('copy failed')
    const hangs = this.#state.injects('copy hung')
    for await (const chunk of chunks) {
      yield chunk
      if (hangs) await this.#state.hang()
      if (fails || hangs) throw new Error('the database failed to read its snapshot')
    }
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#checkIdle()
    return this.#during(this.#restore(chunks))
  }

  /** Deletes the data first. Until the last step, the stored index and sync point mean nothing. */
  async #restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { random } = this.#state
    const before = this.#database.current
    this.#database.commit({ ...NO_DATA, storedIndex: random.pick([0, before.storedIndex]) })
    // Makes the clients read. A read that resolves during the restore violates `boundedStaleness`.
    this.#observed.restoredTo({ index: 0, fingerprint: '' })
    const base = await collect(chunks)
    const { header } = await splitHeader(replay(base))
    const { index: lastIndex, storedIndex = lastIndex } = header
    const syncPoint = header.syncPoint ?? random.pick([null, before.syncPoint])
    this.#database.commit({ storedIndex, syncPoint })
    await this.#wait(random.pick([1, 10]))
    await this.#observed.restore(replay(base))
    this.#database.commit({ base, lastIndex })
  }

  #checkIdle(): void {
    assert(this.#call === null, 'calls of the state machine never overlap')
  }

  #during<Value>(work: Promise<Value>): Promise<Value> {
    const call = work.finally(() => (this.#call = null))
    this.#call = call
    return call
  }
}
