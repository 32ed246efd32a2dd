/** Local type declarations for the RocksDB binding, which the application supplies. */
import { checkMethods } from '@coracle/raft-core/checks'

/** The subset of the module `@harperfast/rocksdb-js` that the storage uses. */
export interface RocksDbBinding {
  readonly RocksDatabase: { open(path: string, options: object): RocksDatabase }
  /** Returns 0 if the file is already locked. */
  tryFileLock(path: string): number
  fileLockRelease(token: number): void
}

export interface RocksDatabase {
  getBinary(key: Buffer): Promise<Uint8Array | undefined> | Uint8Array | undefined
  getRange(options: object): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>
  transaction(fill: (transaction: RocksTransaction) => void): Promise<void>
  syncWal(): Promise<void>
  compact(options: object): Promise<void>
  close(): void
}

export interface RocksTransaction {
  putSync(key: Buffer, value: Buffer): void
  removeSync(key: Buffer): void
}

/** Throws a TypeError unless the module is a RocksDB binding that supports `syncWal`. */
export function checkBinding(module: object): RocksDbBinding {
  const exported = module as { RocksDatabase?: { prototype?: Partial<RocksDatabase> } } | null
  if (typeof exported?.RocksDatabase?.prototype?.syncWal !== 'function')
    throw new TypeError('rocksdb must be the module @harperfast/rocksdb-js, version 2.15 or later')
  const binding = module as RocksDbBinding
  checkMethods('rocksdb', binding, ['tryFileLock', 'fileLockRelease'])
  return binding
}
