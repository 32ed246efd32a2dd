import { resolve } from 'node:path'
import type { AsyncStorage, Closable } from '@coracle/raft-core'
import { checkObject, checkOptional } from '@coracle/raft-core/checks'
import { ClassicLevel } from 'classic-level'
import { LevelStorage } from './level-storage.ts'
import { checkBinding } from './rocksdb-binding.ts'
import { RocksDbEngine } from './rocksdb-engine.ts'

export { StorageError, type StorageErrorCode } from '@coracle/raft-core'
export { syncDirectory } from './sync-directory.ts'

/**
 * The size of LevelDB's memtable and write-ahead log before it writes a table. With its default of
 * 4 MiB it compacts tables so often that appends stall; a much larger value makes opening slow.
 */
const WRITE_BUFFER_BYTES = 16 << 20

export interface LevelStorageOptions {
  /** The data directory. Created if it is missing; used by one storage at a time. */
  readonly location: string
  /**
   * Fsync every write. Without it, a crash of the process loses nothing, but a power loss may lose
   * acknowledged writes, which breaks Raft's guarantees. Default true.
   */
  readonly fsync?: boolean
  /**
   * Set to false for a node that has run before: a missing or empty directory is then rejected as
   * `CORRUPT`, because the votes and entries of the node are lost. An empty directory alone does
   * not show whether it ever had data. Default true.
   */
  readonly createIfMissing?: boolean
  /**
   * Selects RocksDB instead of LevelDB. Install `@harperfast/rocksdb-js` 2.15 or later, and pass the
   * module's namespace object. A directory can be opened only with the engine that created it.
   */
  readonly rocksdb?: object
}

export interface LevelDbStorage extends AsyncStorage {
  /**
   * Compacts the LevelDB tables now, to release disk space of deleted data. Reads and writes
   * continue meanwhile. LevelDB also does this automatically over time.
   */
  defragment(): Promise<void>
}

/**
 * A storage in a directory, based on LevelDB. The directory is opened by `load`, which rejects with
 * a {@link StorageError} if it is in use, corrupted, or not a storage.
 */
export function levelStorage(options: LevelStorageOptions): LevelDbStorage & Closable {
  checkObject('options', options)
  checkOptional(options, { fsync: 'boolean', createIfMissing: 'boolean' })
  const { location } = options
  if (typeof location !== 'string' || location === '')
    throw new TypeError('location must be the path of a directory')
  const rocksdb = options.rocksdb === undefined ? null : checkBinding(options.rocksdb)
  return new LevelStorage(resolve(location), {
    fsync: options.fsync ?? true,
    createIfMissing: options.createIfMissing ?? true,
    engineName: rocksdb ? 'RocksDB' : 'LevelDB',
    createEngine: (path) =>
      rocksdb
        ? new RocksDbEngine(rocksdb, path, WRITE_BUFFER_BYTES)
        : new ClassicLevel<Uint8Array, Uint8Array>(path, {
            keyEncoding: 'view',
            valueEncoding: 'view',
            writeBufferSize: WRITE_BUFFER_BYTES,
          }),
  })
}
