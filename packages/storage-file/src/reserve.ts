/**
 * Replacing a snapshot needs space for a new manifest. The reserve file holds that space while there is a
 * disposable snapshot, which the node must be able to discard on a full disk. It also names that
 * snapshot, because release 0.10 neither reads nor writes the markers of disposable.ts.
 */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ignoreMissing } from './files.ts'
import type { SnapshotInfo } from './manifest.ts'

export const RESERVE_FILE = '.reserve'
const RESERVE_BYTES = 64 << 10

export async function writeReserve(location: string, snapshot: SnapshotInfo): Promise<void> {
  const content = randomBytes(RESERVE_BYTES)
  content.write(formatHeader(snapshot))
  await writeFile(join(location, RESERVE_FILE), content, { mode: 0o600 })
}

/** Whether the snapshot is known to be disposable. A crash can leave the reserve of another snapshot. */
export async function hasReserve(location: string, snapshot: SnapshotInfo): Promise<boolean> {
  const content = await readFile(join(location, RESERVE_FILE), 'latin1').catch(ignoreMissing)
  return content?.startsWith(formatHeader(snapshot)) ?? false
}

function formatHeader({ file, bytes, meta }: SnapshotInfo): string {
  return `${file} ${bytes} ${meta.position.index}\n`
}
