import { resolve } from 'node:path'
import type { AsyncStorage, Closable } from '@coracle/raft-core'
import { checkObject, checkOptional, warnUnknownOptions } from '@coracle/raft-core/checks'
import { ClassicLevel } from 'classic-level'
import { LevelStorage } from './level-storage.ts'
import { checkBinding } from './rocksdb-binding.ts'
import { RocksDbEngine } from './rocksdb-engine.ts'

export { StorageError, type StorageErrorCode } from '@coracle/raft-core'
export { syncDirectory } from './sync-directory.ts'

/**
 * LevelDB memtable size. The 4 MiB default causes frequent compactions that stall appends, while a
 * much larger value slows down recovery.
 */
const WRITE_BUFFER_BYTES = 16 << 20

export interface LevelStorageOptions {
  /** Path to the data directory, which is created if missing and locked for exclusive use. */
  readonly location: string
  /**
   * Whether to fsync every write. If disabled, acknowledged writes survive a process crash but may
   * be lost on power failure, which violates Raft's safety guarantees. Default true.
   */
  readonly fsync?: boolean
  /**
   * Whether to initialize a missing or empty directory. Set to false when restarting an existing
   * node, so that a wiped directory is rejected as `CORRUPT` instead of being mistaken for a new
   * node. Default true.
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
   * Runs a manual LevelDB compaction to reclaim disk space, without blocking reads or writes.
   * LevelDB also compacts automatically over time.
   */
  defragment(): Promise<void>
}

/**
 * Creates a Raft storage backed by LevelDB. `load` opens the directory, and rejects with a
 * {@link StorageError} if it is locked, corrupt or not a data directory.
 */
export function levelStorage(options: LevelStorageOptions): LevelDbStorage & Closable {
  checkObject('options', options)
  warnUnknownOptions('levelStorage', options, ['location', 'fsync', 'createIfMissing', 'rocksdb'])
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
