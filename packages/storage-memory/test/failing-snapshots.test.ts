import { type Storage, wrapStorage } from '@coracle/raft-core'
import { storageConformance } from '@coracle/raft-core/conformance'
import { expect, test } from 'vitest'
import { memoryDisk } from '../src/index.ts'

test('the crash test of snapshots fails, and does not hang, if the write fails', async () => {
  const failure = new Error('the second snapshot cannot be written')
  const failing = (storage: Storage): Storage =>
    wrapStorage(storage, {
      writeSnapshot: (meta, ...rest) =>
        meta.position.index > 1 ? Promise.reject(failure) : storage.writeSnapshot(meta, ...rest),
    })
  const tests = new Map<string, () => unknown>()
  storageConformance({
    test: (name, run) => void tests.set(name, run),
    createDisk: async () => memoryDisk(),
    open: async (disk) => failing(disk.open()),
    crash: async (disk) => disk.crash(),
  })
  const [, run] = [...tests].find(([name]) => name.includes('a crash partway through writing'))!
  await expect(run()).rejects.toThrow(failure.message)
})
