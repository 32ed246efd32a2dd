/**
 * Tests that a storage and a state machine written for the first release still work. Such a storage
 * does not record node or cluster ids, and its `append` always returns a promise.
 */
import { expect, test } from 'vitest'
import { startNode } from '../../src/node/node.ts'
import type { Command } from '../../src/contracts/state-machine.ts'
import type { Stored, StoredSnapshot } from '../../src/contracts/storage.ts'
import type { Entry, HardState, Position, SnapshotMeta } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import { read, text, voters } from '../support/messages.ts'

interface ReleasedBatch {
  readonly reset: Position | null
  readonly entries: readonly Entry[]
  readonly hardState: HardState | null
}

class ReleasedStorage {
  readonly disk: Disk

  constructor(disk: Disk) {
    this.disk = disk
  }

  async load(): Promise<Omit<Stored, 'owner'>> {
    const { owner: _, ...stored } = this.disk.load()
    return stored
  }

  async append({ reset, entries, hardState }: ReleasedBatch): Promise<void> {
    this.disk.append({ reset, entries, hardState })
  }

  async entries(
    from: number,
    to: number,
    { maxBytes }: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    return this.disk.read(from, to, maxBytes)
  }

  async compact(position: Position): Promise<void> {
    this.disk.compact(position)
  }

  async writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes: number[] = []
    for await (const chunk of chunks) bytes.push(...chunk)
    this.disk.snapshot = { meta, bytes: Uint8Array.from(bytes) }
  }

  async dropUnfinished(): Promise<void> {}

  async readSnapshot(): Promise<StoredSnapshot | null> {
    const { snapshot } = this.disk
    if (snapshot === null) return null
    const { meta, bytes } = snapshot
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield bytes
    }
    return { meta, bytes: bytes.length, chunks: chunks() }
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

/** The state machine's persistent state. */
interface ReleasedState {
  index: number
  words: readonly string[]
}

class ReleasedMachine {
  readonly durableIndex: number
  readonly applied: number[] = []
  readonly #state: ReleasedState

  constructor(state: ReleasedState) {
    this.#state = state
    this.durableIndex = state.index
  }

  apply(commands: readonly Command[]): readonly number[] {
    return commands.map(({ index, data }) => {
      this.applied.push(index)
      this.#state.index = index
      this.#state.words = [...this.#state.words, read(data)]
      return this.#state.words.length
    })
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield text(JSON.stringify(this.#state))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let json = ''
    for await (const chunk of chunks) json += read(chunk)
    Object.assign(this.#state, JSON.parse(json))
  }
}

test('a storage and state machine written for the first release still work', async () => {
  const disk = new Disk()
  const state: ReleasedState = { index: 0, words: [] }
  const warnings = new Set<string>()
  const run = async (commands: readonly string[]): Promise<readonly number[]> => {
    const stateMachine = new ReleasedMachine(state)
    await using node = await startNode({
      id: 'a',
      membership: voters('a'),
      storage: new ReleasedStorage(disk),
      stateMachine,
      transport: {
        start: async () => {},
        setPeers: () => {},
        send: () => {},
        sendSnapshot: async () => {},
        [Symbol.asyncDispose]: async () => {},
      },
      tickMs: 1,
      snapshotEntries: 4,
      keepEntries: 0,
      onWarning: (warning) => void warnings.add(warning),
    })
    for (const command of commands) {
      const count = state.words.length
      expect((await node.propose(text(command))).result).toBe(count + 1)
    }
    await node.snapshot()
    return stateMachine.applied
  }
  const first = await run(['a', 'b', 'c', 'd', 'e'])
  expect(first).toHaveLength(5)
  expect(disk.snapshot?.meta.position.index).toBeGreaterThanOrEqual(first.at(-1) ?? 0)
  const second = await run(['f'])
  expect(second).toHaveLength(1)
  expect(state.words).toEqual(['a', 'b', 'c', 'd', 'e', 'f'])
  expect([...warnings]).toEqual([expect.stringContaining('does not return owner')])
})
