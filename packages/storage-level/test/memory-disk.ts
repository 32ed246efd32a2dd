/** An engine and a file system in memory, whose operations a test can observe, pause and fail. */
import { setImmediate } from 'node:timers/promises'
import { type AppendBatch, bootstrapMembership, ORIGIN, type Storage } from '@coracle/raft-core'
import type { Steps } from '@coracle/tooling-vitest/fail-each-step'
import { Database } from '../src/database.ts'
import type { Engine } from '../src/engine.ts'
import type { FileSystem } from '../src/file-system.ts'
import { BOUNDS_KEYS, type KeyRange, numberIn } from '../src/keys.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { type SharedLevelStorage, sharedStorage } from '../src/shared/shared-storage.ts'
import { SnapshotFiles } from '../src/snapshot-files.ts'
import { WriteSequence } from '../src/write-sequence.ts'

type Row = [key: Uint8Array, value: Uint8Array]

export interface OpenOptions {
  readonly fsync?: boolean
  readonly maxInlineBytes?: number
  readonly writeBufferBytes?: number
}

const hex = (key: Uint8Array): string => Buffer.from(key).toString('hex')

/** A sorted key-value table. */
export class Table {
  readonly #values = new Map<string, Uint8Array>()

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#values.get(hex(key))
  }

  /** Deletes the key if `value` is undefined. */
  set(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined) this.#values.delete(hex(key))
    else this.#values.set(hex(key), value)
  }

  rows({ gte, lt }: KeyRange = { gte: Uint8Array.of(), lt: Uint8Array.of(0xff) }): Row[] {
    const [from, to] = [hex(gte), hex(lt)]
    return [...this.#values]
      .filter(([key]) => key >= from && key < to)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => [Buffer.from(key, 'hex'), value])
  }

  /** The first integer of each key in the range. */
  numbers(range: KeyRange): number[] {
    return this.rows(range).map(([key]) => numberIn(key))
  }
}

/**
 * No operation waits for I/O or a timer, so all background work is complete after `idle()`. The name of a
 * key scan includes the letter of its keys, as in `scan e`.
 */
export class MemoryDisk {
  readonly table: Table = new Table()
  readonly files: Map<string, Buffer> = new Map()
  /** The operations that have started. */
  readonly calls: string[] = []
  readonly compactions: KeyRange[] = []
  /** The iterators and files that are not closed. */
  readonly handles: Set<object> = new Set()
  space: Awaited<ReturnType<FileSystem['space']>> = null
  readonly #hooks = new Map<string, () => Promise<void>>()
  readonly #steps: Steps | undefined

  readonly engine: Engine = {
    open: () => this.#start('open'),
    close: () => this.#start('close'),
    get: (key) => this.#start('get').then(() => this.table.get(key)),
    keys: ({ limit, reverse, ...range }) => ({
      all: async () => {
        await this.#start(`scan ${String.fromCharCode(range.gte[0] ?? 0)}`)
        const keys = this.table.rows(range).map(([key]) => key)
        return (reverse ? keys.reverse() : keys).slice(0, limit)
      },
    }),
    iterator: (range) => {
      const rows = this.table.rows(range)
      this.handles.add(rows)
      return {
        nextv: () => this.#start('next').then(() => rows.splice(0, 2)),
        close: async () => void this.handles.delete(rows),
      }
    },
    batch: () => {
      const changes: [Uint8Array, Uint8Array | undefined][] = []
      return {
        put: (key, value) => changes.push([key, new Uint8Array(value)]),
        del: (key) => changes.push([key, undefined]),
        write: async ({ sync }) => {
          await this.#start(sync ? 'write' : 'write without sync')
          for (const change of changes) this.table.set(...change)
          await this.#runHook('acknowledge')
        },
      }
    },
    compactRange: async (gte, lt) => {
      await this.#start('compact')
      this.compactions.push({ gte: Uint8Array.from(gte), lt: Uint8Array.from(lt) })
    },
  }

  readonly fileSystem: FileSystem = {
    maxInlineBytes: 16,
    list: async () => [...this.files.keys()],
    create: async (name) => {
      await this.#start('create file')
      this.files.set(name, Buffer.of())
      return {
        append: async (bytes) => {
          await this.#start('append')
          this.files.set(name, Buffer.concat([this.files.get(name)!, bytes]))
        },
        sync: () => this.#start('sync file'),
        close: this.#openHandle(),
      }
    },
    open: async (name) => {
      const bytes = this.files.get(name)
      if (bytes === undefined) return null
      return {
        read: (at, length) => this.#start('read file').then(() => bytes.subarray(at, at + length)),
        close: this.#openHandle(),
      }
    },
    size: (name) => this.#start('size').then(() => this.files.get(name)?.length ?? null),
    rename: async (from, to) => {
      await this.#start('rename')
      const bytes = this.files.get(from)
      if (bytes === undefined) throw new Error(`${from} does not exist`)
      this.files.delete(from)
      this.files.set(to, bytes)
    },
    remove: (name) => this.#start('remove').then(() => void this.files.delete(name)),
    sync: () => this.#start('sync directory'),
    space: () => this.#start('space').then(() => this.space),
  }

  constructor(steps?: Steps) {
    this.#steps = steps
  }

  get fileNames(): string[] {
    return [...this.files.keys()].sort()
  }

  setFreeBytes(bytes: number): void {
    this.space = { blocks: 2 ** 40, bavail: bytes / 2, bsize: 2 }
  }

  failNext(operation: string, error: Error = new Error('input/output error')): void {
    this.#hooks.set(operation, () => Promise.reject(error))
  }

  /** Returns a function that lets the operation continue. */
  pauseNext(operation: string): () => void {
    let resume = (): void => {}
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    this.#hooks.set(operation, () => resumed)
    return resume
  }

  /** Pauses the next write after its changes have become visible. */
  pauseNextAcknowledgment(): () => void {
    return this.pauseNext('acknowledge')
  }

  /** Returns the operations that `work` starts, including those in the background. */
  async callsOf(work: () => unknown): Promise<string[]> {
    await idle()
    const before = this.calls.length
    await work()
    await idle()
    return this.calls.slice(before)
  }

  openFiles({
    fsync = true,
    maxInlineBytes = this.fileSystem.maxInlineBytes,
  }: OpenOptions = {}): SnapshotFiles {
    const fileSystem = { ...this.fileSystem, maxInlineBytes }
    return SnapshotFiles.of({ location: 'memory', fileSystem, fsync }, this.fileNames)
  }

  async openDatabase(options: OpenOptions = {}): Promise<Database> {
    const { engine } = this
    const { fsync = true, writeBufferBytes } = options
    await engine.open()
    const files = this.openFiles(options)
    const database = new Database('memory', engine, { sync: fsync, files, writeBufferBytes })
    if (this.table.rows(BOUNDS_KEYS).length === 0)
      await database.write((batch) => WriteSequence.create(batch))
    return database
  }

  async load(options?: OpenOptions): Promise<LevelStorage> {
    const storage = new LevelStorage(() => this.openDatabase(options))
    await storage.load()
    return storage
  }

  /** Returns what a restart would find. */
  async stored(): ReturnType<Storage['load']> {
    await using storage = new LevelStorage(() => this.openDatabase())
    return await storage.load()
  }

  shared(options?: OpenOptions): SharedLevelStorage {
    return sharedStorage(() => this.openDatabase(options))
  }

  async #start(operation: string): Promise<void> {
    this.calls.push(operation)
    await this.#runHook(operation)
  }

  async #runHook(operation: string): Promise<void> {
    this.#steps?.before(operation)
    const hook = this.#hooks.get(operation)
    this.#hooks.delete(operation)
    await hook?.()
  }

  #openHandle(): () => Promise<void> {
    const handle = {}
    this.handles.add(handle)
    return async () => void this.handles.delete(handle)
  }
}

export function idle(): Promise<void> {
  return setImmediate()
}

export function isPending(work: Promise<unknown>): Promise<boolean> {
  return Promise.race([Promise.allSettled([work]).then(() => false), idle().then(() => true)])
}

/** A batch with the entries [from, to). */
export function entries(
  from: number,
  to: number,
  { term = 1, bytes = 1 }: { readonly term?: number; readonly bytes?: number } = {},
): AppendBatch {
  const type = 'command' as const
  const data = new Uint8Array(bytes)
  const list = Array.from({ length: to - from }, (_, at) => ({
    index: from + at,
    term,
    type,
    data,
  }))
  return { reset: null, entries: list, hardState: null }
}

/** Writes a snapshot from chunks of the given sizes. */
export function writeSnapshot(
  storage: Storage,
  sizes: number | number[],
  isDisposable = false,
): Promise<void> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (const bytes of [sizes].flat()) yield new Uint8Array(bytes)
  }
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  return storage.writeSnapshot(meta, chunks(), { isDisposable })
}

/** Reads the latest snapshot, and returns its size. */
export async function readSnapshot(storage: Storage): Promise<number> {
  let bytes = 0
  for await (const chunk of (await storage.readSnapshot())!.chunks) bytes += chunk.length
  return bytes
}
