import type { Command, DurableStateMachine, LogIndex, StateMachine } from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { MainCalls, ToMain, WorkerSetup } from '../shared/calls.ts'
import type { StreamId, Streams } from '../shared/streams.ts'

/**
 * Creates a worker-side proxy for the main thread's state machine. The node treats it as an
 * ordinary asynchronous state machine, and applies one batch of entries at a time.
 */
export function remoteStateMachine(
  main: ToMain,
  streams: Streams,
  { durableIndex, syncPoint, has }: WorkerSetup,
): StateMachine<null> | DurableStateMachine<null> {
  return durableIndex === null
    ? {
        ...durable(main, streams, has.snapshotBase),
        needsInitialSnapshot: has.needsInitialSnapshot,
      }
    : inMemory(main, streams, durableIndex, syncPoint)
}

/** Requires a proxy for each member that a contract gains. The main thread calls `attach` itself. */
type Proxied<Machine, Elsewhere extends keyof Machine> = Machine &
  Omit<Required<Machine>, Elsewhere>

function inMemory(
  main: ToMain,
  streams: Streams,
  initialIndex: LogIndex,
  syncPoint: WorkerSetup['syncPoint'],
): Proxied<StateMachine<null>, 'attach' | 'syncPoint' | 'saveSyncPoint'> {
  /**
   * `canSnapshot` and `snapshot` must return synchronously, so they cannot call the main thread.
   * `prepareSnapshot` fetches their results in advance and stores them here.
   */
  let prepared: ReturnType<MainCalls['beginSnapshot']>
  let durableIndex = initialIndex
  const discard = async (): Promise<void> => {
    const stream = prepared?.stream
    prepared = undefined
    if (stream !== undefined) await main.call('closeStream', stream)
  }
  const prepare = async (): Promise<void> => {
    prepared = await main.call('beginSnapshot', null)
  }
  return {
    get durableIndex() {
      return durableIndex
    },
    ...(syncPoint !== undefined && {
      syncPoint,
      saveSyncPoint: (saved: string) => main.call('saveSyncPoint', saved),
    }),
    async apply(commands) {
      if (prepared !== undefined) await discard()
      durableIndex = await apply(main, commands)
      return placeholders(commands)
    },
    prepareSnapshot: () => (prepared === undefined ? prepare() : undefined),
    canSnapshot() {
      // Do not cache a "cannot snapshot" result. The next attempt must query the main thread again.
      if (prepared === null) prepared = undefined
      return prepared !== undefined
    },
    snapshot() {
      assert(prepared !== undefined && prepared !== null, 'prepareSnapshot precedes snapshot')
      const { stream, isLive } = prepared
      prepared = undefined
      const chunks = streams.open(stream)
      // If the snapshot reads directly from mutable state, commands must not be applied until it is
      // complete. Returning a promise makes the node pause applying until it has read the last
      // chunk.
      return isLive ? (Promise.resolve(chunks) as unknown as typeof chunks) : chunks
    },
    async restore(chunks) {
      await discard()
      await lend(streams, chunks, async (stream) => {
        durableIndex = await main.call('restore', stream)
      })
    },
  }
}

function durable(
  main: ToMain,
  streams: Streams,
  hasBase: boolean,
): Proxied<DurableStateMachine<null>, 'attach' | 'needsInitialSnapshot' | 'snapshotBase'> {
  let base: Uint8Array = new Uint8Array()
  const noteBase = <Value>(result: { base: Uint8Array | undefined; value: Value }): Value => {
    base = result.base ?? base
    return result.value
  }
  return {
    apply: (commands) => apply(main, commands).then(() => placeholders(commands)),
    loadSnapshot: ({ signal }) => main.call('loadSnapshot', null, signal).then(noteBase),
    persist: (meta, { signal }) => main.call('persist', meta, signal).then(noteBase),
    adopt: ({ signal }) => main.call('adopt', null, signal).then(noteBase),
    writeSnapshot: (meta, chunks) =>
      lend(streams, chunks, (stream) =>
        main.call('writeSnapshot', { meta, stream }).then(noteBase),
      ),
    async readSnapshot(receiverBase) {
      const found = await main.call('readSnapshot', receiverBase && new Uint8Array(receiverBase))
      return found && { meta: found.meta, bytes: found.bytes, chunks: streams.open(found.stream) }
    },
    ...(hasBase && { snapshotBase: () => base }),
  }
}

/** The real results stay on the main thread, so they need not be cloneable. */
function placeholders(commands: readonly Command[]): readonly null[] {
  return commands.map(() => null)
}

/** Applies commands on the main thread, and resolves with the new `durableIndex`. */
function apply(main: ToMain, commands: readonly Command[]): Promise<LogIndex> {
  // Copy each command, because `postMessage` would otherwise clone its entire underlying buffer.
  const copies = commands.map(({ index, term, data }) => ({
    index,
    term,
    data: new Uint8Array(data),
  }))
  return main.call('apply', copies)
}

/**
 * Exposes `chunks` to the main thread as a stream for the duration of the `use` callback. If the
 * stream fails, rejects with the original error object rather than a copy. The node compares errors
 * by identity to distinguish an interrupted snapshot transfer from a state machine failure.
 */
async function lend(
  streams: Streams,
  chunks: AsyncIterable<Uint8Array>,
  use: (stream: StreamId) => Promise<void>,
): Promise<void> {
  let failure: Error | undefined
  async function* observed(): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks
    } catch (error) {
      throw (failure = error as Error)
    }
  }
  const stream = streams.offer(observed())
  try {
    await use(stream)
  } catch (error) {
    throw failure?.message === (error as Error).message ? failure : error
  } finally {
    await streams.close(stream)
  }
}
