import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AppendBatch, Entry } from '@coracle/raft-core'
import { afterEach, beforeEach } from 'vitest'
import { type DiskCalls, SYSTEM_CALLS } from '../src/disk.ts'
import { FileStorage, type FileStorageParts } from '../src/file-storage.ts'

export const ALL: { readonly maxBytes: number } = { maxBytes: 2 ** 40 }

/** Creates a temporary directory before each test and deletes it afterwards. */
export function testDirectory(): { readonly root: string; readonly data: string } {
  const directory = { root: '', data: '' }
  beforeEach(async () => {
    directory.root = await mkdtemp(join(tmpdir(), 'storage-file-'))
    directory.data = join(directory.root, 'data')
  })
  afterEach(() => rm(directory.root, { recursive: true }))
  return directory
}

/** Creates a storage with 4 KiB segments and fsync disabled. */
export function smallStorage(
  location: string,
  options: Partial<Omit<FileStorageParts, 'calls'>> & { readonly calls?: Partial<DiskCalls> } = {},
): FileStorage {
  return new FileStorage(location, {
    fsync: false,
    createIfMissing: true,
    blocking: true,
    sizes: { firstBytes: 4_096, bytes: 4_096 },
    ...options,
    calls: { ...SYSTEM_CALLS, ...options.calls },
  })
}

export function entryOf(index: number, term: number, dataBytes: number = 20): Entry {
  return { index, term, type: 'command', data: new Uint8Array(dataBytes).fill(index) }
}

/** Builds a batch with entries [from, to) and a vote in the same term. */
export function batchOf(from: number, to: number, term: number, dataBytes?: number): AppendBatch {
  const entries = Array.from({ length: to - from }, (_, i) => entryOf(from + i, term, dataBytes))
  return { reset: null, entries, hardState: { term, votedFor: 'a', commitIndex: 0 } }
}

/** Lists the directory's files, excluding the lock. */
export async function filesIn(location: string): Promise<readonly string[]> {
  return (await readdir(location)).filter((name) => !name.startsWith('lock-')).sort()
}
