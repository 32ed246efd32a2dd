import type { KeyRange } from './keys.ts'

export type EngineName = 'LevelDB' | 'RocksDB'

/**
 * The memtable size. LevelDB's default of 4 MiB causes frequent compactions that stall appends, while a
 * much larger value slows down recovery.
 */
export const WRITE_BUFFER_BYTES: number = 16 << 20

export type KeyQuery = KeyRange & { readonly limit?: number; readonly reverse?: boolean }

/**
 * The subset of classic-level's API that the storage uses. Errors have the code `LEVEL_LOCKED` or
 * `LEVEL_CORRUPTION` where these apply.
 */
export interface Engine {
  /** Whether closing and opening the engine would free a significant amount of space. */
  needsReopening?(): Promise<boolean>
  /** Throws if another process has opened the database, and may have missed the latest write. */
  checkOwnership?(): void
  open(): Promise<void>
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  iterator(range: KeyRange & { readonly highWaterMarkBytes: number }): EngineIterator
  keys(query: KeyQuery): { all(): Promise<Uint8Array[]> }
  batch(): EngineBatch
  /** The bytes that a range occupies in tables. RocksDB's binding has no equivalent. */
  approximateSize?(start: Uint8Array, end: Uint8Array): Promise<number>
  /** The tables that any manual compaction copies. The engine reduces a backlog of them by itself. */
  recentTables?(): { readonly bytes: number; readonly isBacklog: boolean }
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>
  close(): Promise<void>
}

/** Iterates over a snapshot taken when the iterator was created. */
export interface EngineIterator {
  /** Returns up to `size` key-value pairs, or an empty array at the end of the range. */
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>
  close(): Promise<void>
}

export interface EngineBatch {
  /** Copies the value, so the caller may reuse its buffer. */
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  write(options: { readonly sync: boolean }): Promise<void>
}
