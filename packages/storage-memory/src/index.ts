// Creating a storage
export { memoryStorage } from './memory-storage.ts'

// Simulating restarts and crashes
export { memoryDisk } from './memory-storage.ts'
export type { MemoryDiskOptions, MemoryDisk } from './memory-storage.ts'
