import { storageConformance } from '@coracle/raft-core/conformance'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, test } from 'vitest'
import { memoryDisk } from '../src/index.ts'

describe('a memory disk with immediate sync', LONG, () => {
  storageConformance({
    test,
    createDisk: async () => memoryDisk(),
    open: async (disk) => disk.open(),
    crash: async (disk) => disk.crash(),
    exclusive: true,
    multipleDisks: true,
  })
})

describe('a memory disk that syncs asynchronously', () => {
  storageConformance({
    test,
    createDisk: async () => memoryDisk({ sync: () => new Promise((done) => setTimeout(done)) }),
    open: async (disk) => disk.open(),
    crash: async (disk) => disk.crash(),
    exclusive: true,
    multipleDisks: true,
  })
})
