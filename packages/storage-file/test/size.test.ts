import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fileStorage } from '../src/index.ts'

test('the size on disk includes the log, and the free space is known', async () => {
  const location = await mkdtemp(join(tmpdir(), 'storage-file-'))
  onTestFinished(() => rm(location, { recursive: true }))
  await using storage = fileStorage({ location, fsync: false })
  await storage.load()
  const entry = { index: 1, term: 1, type: 'command', data: new Uint8Array(100_000) } as const
  await storage.append({ reset: null, entries: [entry], hardState: null })
  expect(storage.bytesOnDisk?.()).toBeGreaterThan(100_000)
  expect(storage.freeBytes?.()).toBeGreaterThan(0)
})
