/**
 * The name of an empty file records the checksum of the latest snapshot, so that another member's file of
 * the same size is not taken for it. Release 1.0 would reject another field in the manifest.
 *
 * That release ignores these files, and reuses the number of an uncommitted snapshot. A checksum is
 * therefore recorded only after the commit, and again at each start.
 */
import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readSnapshotChecksum } from '@coracle/raft-core/internal'
import { ioFailed, type OnError } from './errors.ts'
import { readFully, removeUnused, syncFile } from './files.ts'
import { type SnapshotInfo, snapshotName } from './manifest.ts'
import { syncDirectory } from './sync-directory.ts'

const CHECKSUM_FILE = /^\.checksum-\d+-\d+-\d+-\d+$/

interface Parts {
  readonly location: string
  readonly fsync: boolean
  readonly onError: OnError
}

/** Whether a snapshot file of the expected size differs from its recorded checksum, if there is one. */
export async function hasOtherChecksum(location: string, snapshot: SnapshotInfo): Promise<boolean> {
  const recorded = (await listFiles(location)).filter((name) => name.startsWith(prefixOf(snapshot)))
  return recorded.length > 0 && !recorded.includes(await computeName(location, snapshot))
}

/** Replaces the recorded checksum. A failure is a warning, because the snapshot is already committed. */
export async function recordChecksum(
  { location, fsync, onError }: Parts,
  snapshot: SnapshotInfo | null,
): Promise<void> {
  try {
    const names = await listFiles(location)
    const current = snapshot && (await computeName(location, snapshot))
    if (current !== null && !names.includes(current)) {
      const file = await open(join(location, current), 'w', 0o600)
      await (fsync ? syncFile(file).finally(() => file.close()) : file.close())
      if (fsync) await syncDirectory(location)
    }
    for (const name of names) if (name !== current) await removeUnused(location, name, onError)
  } catch (error) {
    onError(ioFailed(location, error, "the snapshot's checksum"), { isFatal: false })
  }
}

async function listFiles(location: string): Promise<readonly string[]> {
  return (await readdir(location)).filter((name) => CHECKSUM_FILE.test(name))
}

function prefixOf({ file, bytes, meta }: SnapshotInfo): string {
  return `.checksum-${file}-${bytes}-${meta.position.index}-`
}

async function computeName(location: string, snapshot: SnapshotInfo): Promise<string> {
  if (snapshot.bytes === 0) return `${prefixOf(snapshot)}0`
  const handle = await open(join(location, snapshotName(snapshot.file)), 'r')
  const read = (at: number, length: number): Promise<Uint8Array> => readFully(handle, at, length)
  const checksum = await readSnapshotChecksum({ read }, snapshot.bytes).finally(() =>
    handle.close(),
  )
  return prefixOf(snapshot) + checksum
}
