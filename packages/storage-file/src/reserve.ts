/**
 * Replacing a snapshot needs space for a new manifest. The reserve file holds that space while there is a
 * disposable snapshot, which the node must be able to discard on a full disk.
 */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ignoreMissing } from './files.ts'
import type { SnapshotInfo } from './manifest.ts'

export const RESERVE_FILE = '.reserve'
const RESERVE_BYTES = 64 << 10

export async function writeReserve(location: string): Promise<void> {
  await writeFile(join(location, RESERVE_FILE), randomBytes(RESERVE_BYTES), { mode: 0o600 })
}

/** Whether the reserve names the snapshot. Release 0.10 marked a disposable snapshot only in this way. */
export async function hasReserve(location: string, snapshot: SnapshotInfo): Promise<boolean> {
  const { file, bytes, meta } = snapshot
  const content = await readFile(join(location, RESERVE_FILE), 'latin1').catch(ignoreMissing)
  return content?.startsWith(`${file} ${bytes} ${meta.position.index}\n`) ?? false
}
