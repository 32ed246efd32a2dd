/** Restores a snapshot: creates the data directory of a member of a new cluster. */
import { mkdir, rm } from 'node:fs/promises'
import type { KvContents } from '@coracle/kv-state-machine'
import type { Position } from '@coracle/raft-core'
import { type BeginningSettings, beginningOf } from '../config/initial-cluster.ts'
import { contentOf, storageLocation } from '../data-dir/identity.ts'
import { forgetRestored, readRestored, writeRestored } from '../data-dir/restored.ts'
import type { StorageSettings } from '../flags/storage.ts'
import { foundersOf } from '../peers/addresses.ts'
import { originOf } from '../peers/origin.ts'
import { storageOf } from '../start/storage.ts'
import { type SnapshotFile, SnapshotError, withSnapshot } from './file.ts'

export interface RestoreOptions {
  readonly dataDir: string
  /** The initial members. Null: those of the flags of the first start. */
  readonly beginning: BeginningSettings | null
  /**
   * Added to the revision of the snapshot; all revisions before the result are marked as compacted. So clients
   * with a newer revision of the old cluster get an error instead of older data. 0: unchanged.
   */
  readonly bumpRevision: number
  readonly skipHashCheck: boolean
  readonly storage: StorageSettings['storage']
  /** The phase of a migration in which the cluster begins. Default: none. */
  readonly migration?: KvContents['migration']
  /** Files that may be in the directory, and stay there. Default: none. */
  readonly besides?: readonly string[]
}

const MOST_CHECKSUM_BYTES = 32

/** The position of the restored snapshot. The log of every member starts after it. */
const BEGINNING: Position = { term: 1, index: 1 }

/**
 * Resolves with the revision of the restored state. Every initial member must be restored from the same file,
 * with the same members. An interrupted restore can be repeated. Rejects with a {@link SnapshotError} if the
 * file is corrupt or the directory is not empty; then the directory is as before.
 */
export function restoreSnapshot(path: string, options: RestoreOptions): Promise<number> {
  const { dataDir } = options
  const restore = async (file: SnapshotFile): Promise<number> => {
    if (!options.skipHashCheck) await file.checkDigest()
    await checkFree(options)
    const created = await mkdir(dataDir, { recursive: true, mode: 0o700 })
    try {
      return await restoreInto(file, options)
    } catch (error) {
      await rm(created ?? storageLocation({ dataDir }), { recursive: true, force: true })
      await forgetRestored(dataDir)
      throw error
    }
  }
  return withSnapshot(path, restore)
}

/** Rejects unless the directory is missing, empty, or left by an interrupted restore. */
async function checkFree({ dataDir, besides = [] }: RestoreOptions): Promise<void> {
  const found = await contentOf(dataDir).catch((error: unknown) => {
    if ((error as { code?: unknown }).code === 'ENOENT') return []
    throw new SnapshotError(`data-dir "${dataDir}" could not be read: ${String(error)}`)
  })
  const names = found.filter((name) => !besides.includes(name))
  if (names.length > 0 && readRestored(dataDir)?.isWhole !== false)
    throw new SnapshotError(`data-dir "${dataDir}" not empty or could not be read`)
}

async function restoreInto(file: SnapshotFile, options: RestoreOptions): Promise<number> {
  const { dataDir, beginning } = options
  const contents = startOf(await file.contents(), options)
  const { revision } = contents
  await writeRestored(dataDir, { beginning, state: '', isWhole: false })
  let checksum = ''
  const chunks = withChecksum(file.encode(contents), (text) => {
    checksum = text
  })
  await writeState(chunks, options)
  const state = `${checksum}-${revision}`
  await writeRestored(dataDir, {
    beginning,
    state,
    origin: originOf(checksum, revision),
    isWhole: true,
  })
  return revision
}

/** The first state of the new cluster. Alarms are about members of the old one. */
function startOf(saved: KvContents, { bumpRevision, migration }: RestoreOptions): KvContents {
  const contents = { ...saved, alarms: [], migration }
  if (bumpRevision === 0) return contents
  if (migration !== undefined)
    throw new SnapshotError(
      '--follow needs the revisions of the old cluster: leave out --bump-revision',
    )
  const revision = contents.revision + bumpRevision
  if (!Number.isSafeInteger(revision))
    throw new SnapshotError(`--bump-revision=${bumpRevision} exceeds the largest revision`)
  return { ...contents, revision, compactRevision: revision }
}

/** Passes the chunks on. The last one contains a checksum of all of them. */
async function* withChecksum(
  chunks: AsyncIterable<Uint8Array>,
  onChecksum: (text: string) => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  let last = new Uint8Array(0)
  for await (const chunk of chunks) {
    last = chunk.slice(0, MOST_CHECKSUM_BYTES)
    yield chunk
  }
  onChecksum(Buffer.from(last).toString('hex'))
}

async function writeState(
  chunks: AsyncIterable<Uint8Array>,
  { dataDir, beginning, storage }: RestoreOptions,
): Promise<void> {
  const members = beginning === null ? [] : beginningOf(beginning).initialMembers
  await using log = await storageOf({ dataDir, storage, fsync: true }, { createIfMissing: true })
  await log.load()
  await log.writeSnapshot(
    { position: BEGINNING, membership: foundersOf(members), membershipIndex: 0 },
    chunks,
  )
  await log.append({
    reset: BEGINNING,
    entries: [],
    hardState: { term: BEGINNING.term, votedFor: null, commitIndex: BEGINNING.index },
  })
}
