/** The contract between a group host and the directory that its groups share. */
import type { Storage } from './storage.ts'

/** A directory for many groups, such as the result of `sharedLevelStorage`. */
export interface GroupDisk {
  group(name: string, options: { readonly createIfMissing: boolean }): Storage
  delete(name: string): Promise<void>
  /** @internal */
  readonly catalog?: GroupCatalog
}

/**
 * Stores a host's records: one for the process, and one for each group name. The records are opaque
 * strings, and outlive the data of their groups. Each write is durable when it resolves.
 */
export interface GroupCatalog {
  /** Increases with the durable writes of groups, and decreases only if the directory is rolled back. */
  readonly writes: number
  /** The size of the entire directory. */
  bytesOnDisk?(): number | undefined
  load(): Promise<{ readonly record: string | null; readonly groups: readonly CatalogEntry[] }>
  /** Does not increase `writes`. */
  saveProcess(record: string): Promise<void>
  saveGroup(name: string, record: string): Promise<void>
  /** Atomically saves the record and creates an empty storage, even if the name was deleted before. */
  createGroup(name: string, record: string): Promise<void>
}

export interface CatalogEntry {
  readonly name: string
  /** False if the group's storage was deleted, or never created. */
  readonly hasStorage: boolean
  /** Null if no host has written one. */
  readonly record: string | null
}
