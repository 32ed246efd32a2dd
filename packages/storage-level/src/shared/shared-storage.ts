import { type AsyncStorage, type Closable, RaftError } from '@coracle/raft-core'
import { checkGroupName, type GroupCatalog } from '@coracle/raft-core/internal'
import { checkObject, checkOptional, checkOptionNames } from '@coracle/raft-core/checks'
import { Database, type Keyspace } from '../database.ts'
import type { Engine } from '../engine.ts'
import type { FileSystem } from '../file-system.ts'
import { BOUNDS_KEYS } from '../keys.ts'
import { LevelStorage } from '../level-storage.ts'
import { SnapshotFiles } from '../snapshot-files.ts'
import { WriteSequence } from '../write-sequence.ts'
import { SharedDirectory } from './directory.ts'

/**
 * One directory for many Raft groups. It is opened at first use, and each method then rejects with a
 * `StorageError` if it is locked, corrupt or not a shared directory. Names have 1 to 255 bytes of UTF-8.
 */
export interface SharedLevelStorage extends AsyncDisposable, Closable {
  /**
   * Creates the storage for one run of a group. Close it when the node has stopped.
   *
   * `load` creates the group if necessary. With `createIfMissing: false`, it rejects with `STATE_MISSING`
   * instead. It rejects with `REMOVED` if the group was deleted, and with `LOCKED` if it is in use.
   */
  group(
    name: string,
    options?: { readonly createIfMissing?: boolean | undefined },
  ): AsyncStorage & Closable
  /** Lists the groups in the order of their creation, without the deleted ones. */
  list(): Promise<readonly string[]>
  /**
   * Deletes a group permanently and atomically. Its snapshot file and records of 4 MiB or more are freed
   * before the promise resolves. Smaller records, and those on a nearly full disk, are freed by later
   * compactions. Rejects with `LOCKED` if it is in use.
   *
   * Only a group host can use the name again, even if the group did not exist. The exception is an
   * interrupted import or copy, which can be deleted and repeated.
   */
  delete(name: string): Promise<void>
  /**
   * Runs a manual compaction to reclaim the space of compacted logs, without blocking reads or writes.
   * If the compaction might not fit on the disk, it does not start, and the call rejects with `IO_FAILED`,
   * the cause `ENOSPC` and the space that it needs.
   */
  defragment(): Promise<void>
  /** Closes the directory. Close the nodes first, because later writes fail. */
  close(): Promise<void>
  /** @internal */
  readonly catalog?: GroupCatalog
}

export function sharedStorage(openDatabase: () => Promise<Keyspace>): SharedLevelStorage {
  let opening: Promise<SharedDirectory> | null = null
  let closing: Promise<void> | null = null
  let opened: SharedDirectory | null = null

  async function open(): Promise<SharedDirectory> {
    opening ??=
      closing === null ? openDatabase().then((database) => SharedDirectory.open(database)) : null
    const attempt = opening
    const directory = await attempt?.catch((error: unknown) => {
      // The next call tries again, for example after another process has released the lock.
      if (opening === attempt) opening = null
      throw error
    })
    if (directory === undefined || closing !== null)
      throw new RaftError('STOPPED', 'the shared storage was disposed')
    return (opened = directory)
  }

  async function dispose(): Promise<void> {
    const [outcome] = await Promise.allSettled([opening])
    if (outcome.status === 'fulfilled') await outcome.value?.close()
  }

  const close = (): Promise<void> => (closing ??= dispose())
  return {
    group(name, options = {}) {
      checkGroupName(name)
      checkObject('options', options)
      checkOptionNames('group', options, ['createIfMissing'])
      checkOptional(options, { createIfMissing: 'boolean' })
      const { createIfMissing = true } = options
      return new LevelStorage(async () => (await open()).openGroup(name, createIfMissing))
    },
    list: async () => (await open()).list(),
    async delete(name) {
      checkGroupName(name)
      await (await open()).delete(name)
    },
    defragment: async () => (await open()).defragment(),
    catalog: {
      get writes() {
        return opened?.writes ?? 0
      },
      bytesOnDisk: () => opened?.bytesOnDisk(),
      load: async () => (await open()).load(),
      saveProcess: async (record) => (await open()).saveProcess(record),
      saveGroup: async (name, record) => (await open()).saveGroup(name, record),
      createGroup: async (name, record) => (await open()).createGroup(name, record),
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** Runs the shared storage on an engine without a directory, for simulations. */
export function sharedStorageOn(engine: Engine, fileSystem: FileSystem): SharedLevelStorage {
  return sharedStorage(async () => {
    const location = 'memory'
    const files = SnapshotFiles.of({ location, fileSystem, fsync: true }, await fileSystem.list())
    const database = new Database(location, engine, { sync: true, files })
    const isNew = (await database.keys(BOUNDS_KEYS, { limit: 1 })).length === 0
    if (isNew) await database.write((batch) => WriteSequence.create(batch))
    return database
  })
}
