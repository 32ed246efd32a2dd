// Creating a storage
export { levelStorage } from './create-storage.ts'
export type { LevelStorageOptions } from './options.ts'
export type { LevelDbStorage } from './create-storage.ts'
export { StorageError, type StorageErrorCode } from '@coracle/raft-core'
export { syncDirectory } from './sync-directory.ts'

// Storing many groups
export { sharedLevelStorage } from './create-storage.ts'
export type { SharedLevelStorage } from './shared/shared-storage.ts'
