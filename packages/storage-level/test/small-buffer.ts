import { ClassicLevel } from 'classic-level'
import type { Keyspace } from '../src/database.ts'
import { type DirectoryOptions, openDirectory } from '../src/directory.ts'
import { createEngine } from '../src/options.ts'
import type { RocksDbBinding } from '../src/rocksdb-binding.ts'

export interface Setup extends Partial<DirectoryOptions> {
  readonly rocksdb?: RocksDbBinding | undefined
}

/** Returns a function that opens a directory with a small memtable, which scales down all compactions. */
export function opener(location: string, setup: Setup = {}): () => Promise<Keyspace> {
  const { rocksdb, writeBufferBytes = 64 << 10, fsync = false } = setup
  return () =>
    openDirectory(location, {
      fsync,
      writeBufferBytes,
      createIfMissing: true,
      engineName: rocksdb ? 'RocksDB' : 'LevelDB',
      createEngine: (path) => createEngine(path, rocksdb, writeBufferBytes, fsync),
      ...setup,
    })
}

/** Like release 0.10, this uses LevelDB without safeguards, and never starts a compaction. */
export function olderRelease(writeBufferSize: number = 64 << 10): Setup {
  return {
    writeBufferBytes: Infinity,
    createEngine: (path) =>
      new ClassicLevel<Uint8Array, Uint8Array>(path, {
        keyEncoding: 'view',
        valueEncoding: 'view',
        writeBufferSize,
      }),
  }
}
