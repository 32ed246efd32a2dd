import { type FileHandle, open, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { StorageError } from '@coracle/raft-core'
import {
  checkSpaceForSnapshot,
  corruptionError,
  isDiskFull,
  missingSnapshotError,
  readSnapshotFile,
  type SnapshotDraft,
  snapshotFileSize,
  SnapshotFileWriter,
  SnapshotManager,
  type SnapshotMedium,
} from '@coracle/raft-core/internal'
import { listMarkers, markerName, writeMarker } from './disposable.ts'
import { attempt, type OnError } from './errors.ts'
import {
  findFreeNumber,
  ignoreMissing,
  readFully,
  removeUnused,
  syncFile,
  writeFully,
} from './files.ts'
import { lacksDescriptors, type WaitForSpace, retryOnExhaustion } from './full-disk.ts'
import { type Manifest, readManifest, type SnapshotInfo, snapshotName } from './manifest.ts'
import { hasReserve, RESERVE_FILE, writeReserve } from './reserve.ts'
import { hasOtherChecksum, recordChecksum } from './snapshot-checksum.ts'
import { syncDirectory } from './sync-directory.ts'

/** A snapshot that compaction needs leaves little space, because the log's next segment is preallocated. */
const REQUIRED_SHARE = 1 / 16
/** A small snapshot may use the last free space, because it lets the node compact its log. */
const UNCHECKED_BYTES = snapshotFileSize(256 << 10)

interface SnapshotParts {
  readonly location: string
  readonly manifest: Manifest
  readonly fsync: boolean
  readonly waitForSpace?: WaitForSpace | undefined
  readonly onError: OnError
}

const abandonedReaders = new FinalizationRegistry<() => void>((close) => close())

export type Snapshots = SnapshotManager<SnapshotInfo>

/** Rejects if the latest snapshot file is missing or is not the one that was written, unless it is disposable. */
export async function openSnapshots(parts: SnapshotParts): Promise<Snapshots> {
  const { location, manifest, onError } = parts
  const { snapshot } = manifest.content
  const files = new SnapshotFiles(parts)
  const markers = await listMarkers(location)
  const corruption = snapshot && (await findCorruption(location, snapshot))
  if (snapshot !== null && corruption !== null) {
    const isDisposable =
      markers.includes(markerName(snapshot)) || (await hasReserve(location, snapshot))
    if (!isDisposable) throw corruption
    await removeUnused(location, snapshotName(snapshot.file), onError)
    await manifest.update({ snapshot: null })
  }
  const kept = manifest.content.snapshot
  for (const name of markers)
    if (kept === null || name !== markerName(kept)) await removeUnused(location, name, onError)
  await recordChecksum(parts, kept)
  return new SnapshotManager<SnapshotInfo>(files, kept)
}

async function findCorruption(
  location: string,
  snapshot: SnapshotInfo,
): Promise<StorageError | null> {
  const name = snapshotName(snapshot.file)
  const found = await stat(join(location, name)).catch(ignoreMissing)
  if (found === null) return missingSnapshotError(location, name)
  if (found.size !== snapshotFileSize(snapshot.bytes))
    return corruptionError(location, `${name} has ${found.size} bytes, not the expected size`)
  if (await hasOtherChecksum(location, snapshot))
    return corruptionError(location, `${name} has the checksum of another snapshot`)
  return null
}

/** Stores each snapshot in its own file. Updating the manifest commits the snapshot. */
class SnapshotFiles implements SnapshotMedium<SnapshotInfo> {
  readonly #parts: SnapshotParts
  #nextFile: number

  constructor(parts: SnapshotParts) {
    this.#parts = parts
    this.#nextFile = (parts.manifest.content.snapshot?.file ?? 0) + 1
  }

  async create({
    isDisposable,
  }: {
    readonly isDisposable: boolean
  }): Promise<SnapshotDraft<SnapshotInfo>> {
    const { location, fsync, waitForSpace, onError } = this.#parts
    const file = findFreeNumber(location, this.#nextFile, snapshotName)
    this.#nextFile = file + 1
    const name = snapshotName(file)
    if (!isDisposable) await removeUnused(location, RESERVE_FILE, onError)
    const handle = await this.#open(name, 'w')
    const writer = new SnapshotFileWriter({
      // This does not wait for space, because a partial snapshot would keep the log from getting any.
      async write(bytes, position) {
        const fileSystem =
          position + bytes.length > UNCHECKED_BYTES && (await statfs(location).catch(() => null))
        if (fileSystem)
          checkSpaceForSnapshot(
            location,
            fileSystem,
            position + bytes.length,
            isDisposable ? 2 : REQUIRED_SHARE,
            bytes.length,
          )
        await writeFully(handle, bytes, position)
      },
      sync: async () => (fsync ? await syncFile(handle) : undefined),
    })
    const finish = async (snapshot: SnapshotInfo): Promise<SnapshotInfo> => {
      await writer.finish()
      await handle.close()
      if (isDisposable) {
        await writeReserve(location)
        await writeMarker(location, snapshot)
      }
      if (fsync)
        await retryOnExhaustion(waitForSpace, () => syncDirectory(location), lacksDescriptors)
      return snapshot
    }
    return {
      add: (chunk) => attempt(location, () => writer.add(chunk), name),
      finish: (committed) => attempt(location, () => finish({ file, ...committed }), name),
      discard: async () => {
        await writer.settled()
        await handle.close()
        await removeUnused(location, name, onError)
      },
    }
  }

  async commit(snapshot: SnapshotInfo): Promise<void> {
    const { location, manifest, waitForSpace } = this.#parts
    try {
      await retryOnExhaustion(waitForSpace, () => manifest.update({ snapshot }))
    } catch (error) {
      // The node keeps running on a full disk. The file must stay only if the manifest was replaced.
      if (isDiskFull(error) && (await readManifest(location))?.snapshot?.file !== snapshot.file)
        await this.remove(snapshot)
      throw error
    }
    await recordChecksum(this.#parts, snapshot)
  }

  async *read({ file, bytes }: SnapshotInfo): AsyncGenerator<Uint8Array> {
    const { location } = this.#parts
    const name = snapshotName(file)
    const handle = await this.#open(name, 'r')
    try {
      yield* readSnapshotFile(
        {
          read: (at, length) => attempt(location, () => readFully(handle, at, length), name),
          corruption: (at) => corruptionError(location, `byte ${at} of ${name} cannot be read`),
        },
        bytes,
      )
    } finally {
      await handle.close()
    }
  }

  async remove(snapshot: SnapshotInfo): Promise<void> {
    const { location, onError } = this.#parts
    await removeUnused(location, snapshotName(snapshot.file), onError)
    await removeUnused(location, markerName(snapshot), onError)
  }

  closeIfAbandoned(reader: object, close: () => Promise<void>): void {
    const { onError } = this.#parts
    abandonedReaders.register(reader, () => {
      close().catch((error: StorageError) => onError(error, { isFatal: false }))
    })
  }

  #open(name: string, flags: 'r' | 'w'): Promise<FileHandle> {
    const { location, waitForSpace } = this.#parts
    return attempt(location, () =>
      retryOnExhaustion(waitForSpace, () => open(join(location, name), flags, 0o600)),
    )
  }
}
