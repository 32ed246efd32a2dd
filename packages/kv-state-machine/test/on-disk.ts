/** Test helpers for durable stores. */
import {
  bootstrapMembership,
  memoryStateFiles,
  type SnapshotMeta,
  type StateFiles,
} from '@coracle/raft-core'
import {
  durableKvStateMachine,
  type DurableKvStateMachine,
  type DurableKvStateMachineOptions,
  type CooperativeKvStateMachine,
  encodeCommand,
  type EventLoop,
  isPlanned,
  type KvCommand,
  type KvResult,
  type Pairs,
} from '../src/index.ts'

export const signal: AbortSignal = new AbortController().signal

export function metaAt(index: number): SnapshotMeta {
  return { position: { index, term: 1 }, membership: bootstrapMembership([]), membershipIndex: 0 }
}

/**
 * Opens a store with small segment and file sizes, so that a few commands fill segments and files.
 */
export async function open(
  files: StateFiles,
  options: DurableKvStateMachineOptions = {},
): Promise<DurableKvStateMachine> {
  const sizes = { cacheBytes: 0, segmentBytes: 400, fileBytes: 1_000 }
  const machine = durableKvStateMachine(files, {
    ...sizes,
    sweepAtOnce: 3,
    sweepPerCommand: 1,
    ...options,
  })
  await machine.loadSnapshot({ signal })
  return machine
}

/** Yields for `count` microtasks so that background work can progress. */
export async function rounds(count: number): Promise<void> {
  for (let at = 0; at < count; at++) await Promise.resolve()
}

export async function bytesIn(files: StateFiles): Promise<number> {
  const names = await files.names()
  return names.reduce((sum, name) => sum + files.readNow(name, 0, Infinity).byteLength, 0)
}

/** A fake event loop that uses microtasks and a frozen clock. */
export const loop: EventLoop = { schedule: (turn) => queueMicrotask(turn), now: () => 0 }

export async function until(holds: () => boolean): Promise<void> {
  for (let left = 1_000_000; !holds(); left--) {
    if (left === 0) throw new Error(`never true: ${String(holds)}`)
    await Promise.resolve()
  }
}

export async function applyTo(
  cooperative: CooperativeKvStateMachine,
  command: KvCommand,
): Promise<KvResult> {
  return (await cooperative.apply([{ index: 1, term: 1, data: encodeCommand(command) }]))[0]!
}

/** Loads all key-value pairs of a lazy result, using only asynchronous disk reads. */
export async function fetched(result: object): Promise<unknown> {
  const lazy = result as { deferred?: Pairs; kvs?: Pairs; results?: object[] }
  if (lazy.results !== undefined)
    return { ...result, results: await Promise.all(lazy.results.map(fetched)) }
  const pairs = lazy.deferred ?? lazy.kvs
  if (pairs !== undefined && isPlanned(pairs)) await pairs.fetchAll()
  return lazy.kvs === undefined ? { ...result } : { ...result, kvs: [...lazy.kvs] }
}

/** A fake disk that delays async reads and throws on synchronous reads. */
export class SlowFiles implements StateFiles {
  readonly inner: StateFiles = memoryStateFiles()
  reads = 0
  readBytes = 0
  /** The delay injected into each read. */
  delay = (): Promise<void> => rounds(3)

  async read(name: string, offset: number, length: number): Promise<Uint8Array> {
    this.reads += 1
    this.readBytes += length
    await this.delay()
    return this.inner.readNow(name, offset, length)
  }

  readNow(): Uint8Array {
    throw new Error('a read blocks the event loop')
  }

  names(): Promise<readonly string[]> {
    return this.inner.names()
  }

  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.inner.write(name, chunks)
  }

  remove(name: string): Promise<void> {
    return this.inner.remove(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
