import type { AllowUndefined, AsyncStorage, Closable } from '@coracle/raft-core'
import { LevelStorage } from './level-storage.ts'
import { directoryOpener, type LevelStorageOptions } from './options.ts'
import { type SharedLevelStorage, sharedStorage } from './shared/shared-storage.ts'

export interface LevelDbStorage extends AsyncStorage {
  /**
   * Runs a manual LevelDB compaction to reclaim disk space, without blocking reads or writes.
   * LevelDB also compacts automatically over time.
   *
   * If the compaction might not fit on the disk, it does not start, and the call rejects with `IO_FAILED`,
   * the cause `ENOSPC` and the space that it needs.
   */
  defragment(): Promise<void>
}

/**
 * Creates a Raft storage backed by LevelDB. `load` opens the directory, and rejects with a
 * {@link StorageError} if it is locked, corrupt or not a data directory.
 *
 * @example
 * await using storage = levelStorage({ location: 'data/raft' })
 * await using node = await startNode({ ...nodeOptions, storage })
 */
export function levelStorage(
  options: AllowUndefined<LevelStorageOptions>,
): LevelDbStorage & Closable {
  return new LevelStorage(directoryOpener('levelStorage', options as LevelStorageOptions, false))
}

/**
 * Creates one LevelDB or RocksDB directory for many Raft groups, whose concurrent writes share a sync.
 * `createIfMissing` applies to the directory, which the first call, such as `list`, creates.
 *
 * @example
 * await using disk = sharedLevelStorage({ location: 'data' })
 * await using storage = disk.group('room-7')
 */
export function sharedLevelStorage(
  options: AllowUndefined<LevelStorageOptions>,
): SharedLevelStorage {
  const open = directoryOpener('sharedLevelStorage', options as LevelStorageOptions, true)
  return sharedStorage(open)
}
