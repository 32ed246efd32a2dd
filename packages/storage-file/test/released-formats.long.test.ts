import {
  filesWrittenBy,
  readStorageSample,
  storageSample,
  withFiles,
  writeStorageSample,
} from '@coracle/tooling-test-support'
import { format, testReleasedFormats } from '@coracle/tooling-vitest/released-formats'
import { vi } from 'vitest'
import { fileStorage } from '../src/index.ts'

// A segment's marker is the only random part of a directory.
vi.mock('node:crypto', async (original) => ({
  ...(await original<object>()),
  randomBytes: (length: number) => Buffer.alloc(length, 'marker'),
}))

const open = (location: string) => fileStorage({ location, fsync: false })

testReleasedFormats(import.meta.url, {
  directory: format({
    sample: storageSample(300_000),
    write: (sample) => filesWrittenBy((location) => writeStorageSample(open(location), sample)),
    read: (files) => withFiles(files, (location) => readStorageSample(open(location))),
  }),
})
