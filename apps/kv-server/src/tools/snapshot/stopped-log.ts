/** Reads a stopped member's Raft log to recover writes acknowledged since the last checkpoint. */
import { chmod, constants, copyFile, mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { SalvagedLog } from '@coracle/kv-state-machine'
import {
  type Entry,
  type Position,
  type Storage,
  StorageError,
  type Stored,
} from '@coracle/raft-core'
import { salvageEntries } from '@coracle/storage-file'
import { filesIn, storageLocation } from '../../member/data-dir/identity.ts'
import { openStorage } from '../../member/start/storage.ts'
import type { Scratch } from './scratch.ts'

const BATCH_BYTES = 1 << 20

export interface StoppedLog extends SalvagedLog, AsyncDisposable {
  readonly stored: Stored | null
  /** The error message if the Raft log failed to load, otherwise null. */
  readonly damage: string | null
  /** The position of the last entry, or null if the Raft log failed to load. */
  readonly lastEntry: Position | null
}

/** Opens a copy of the Raft log, because loading the original would modify it. */
export async function openStoppedLog(dataDir: string, scratch: Scratch): Promise<StoppedLog> {
  const copy = { dataDir: scratch.makePath('log'), storage: 'file', fsync: false } as const
  const [from, to] = [storageLocation({ dataDir }), storageLocation(copy)]
  await mkdir(to, { recursive: true })
  for (const name of await filesIn(from)) {
    await copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE)
    await chmod(join(to, name), 0o600)
  }
  const storage = await openStorage(copy)
  const disposable = { [Symbol.asyncDispose]: () => storage[Symbol.asyncDispose]() }
  try {
    const stored = await storage.load()
    const snapshot = await storage.readSnapshot()
    return {
      ...disposable,
      damage: null,
      lastEntry: await readLastPosition(storage, stored),
      stored,
      snapshot,
      entriesAfter: (position) => entriesAfter(position, storage, stored),
    }
  } catch (error) {
    if (!(error instanceof StorageError && ['CORRUPT', 'NOT_A_STORAGE'].includes(error.code)))
      throw error
    return {
      ...disposable,
      damage: withoutAdvice(error).replaceAll(resolve(to), resolve(from)),
      lastEntry: null,
      stored: null,
      snapshot: null,
      async *entriesAfter(position) {
        yield await salvageEntries(to, position)
      },
    }
  }
}

async function readLastPosition(
  storage: Storage,
  { compacted, lastIndex }: Stored,
): Promise<Position> {
  if (lastIndex === compacted.index) return compacted
  const [last] = await storage.entries(lastIndex, lastIndex + 1, { maxBytes: BATCH_BYTES })
  return last ?? compacted
}

/** Omits the advice to replace the member, because it does not apply to a restore. */
export function withoutAdvice({ problem, message }: StorageError): string {
  return problem ?? message
}

/**
 * Reads all Raft log entries after a position. The stored commit index is ignored, because it can
 * be stale and later entries may have been acknowledged.
 */
async function* entriesAfter(
  { index, term }: Position,
  storage: Storage,
  { compacted, lastIndex }: Stored,
): AsyncGenerator<readonly Entry[]> {
  if (index < compacted.index || index > lastIndex) return
  const [own] =
    index === compacted.index
      ? [compacted]
      : await storage.entries(index, index + 1, { maxBytes: BATCH_BYTES })
  // A term mismatch means that a snapshot from the leader superseded this log.
  if (own?.term !== term) return
  for (let next = index + 1; next <= lastIndex;) {
    const entries = await storage.entries(next, lastIndex + 1, { maxBytes: BATCH_BYTES })
    next += entries.length
    yield entries
  }
}
