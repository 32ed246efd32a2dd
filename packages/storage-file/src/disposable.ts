/**
 * An empty marker file records that a snapshot is disposable, because release 0.9 would reject another
 * field in the manifest. The marker exists for as long as the manifest may list the snapshot.
 */
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SnapshotInfo } from './manifest.ts'

const MARKER_FILE = /^\.disposable-\d+-\d+-\d+$/

/** Earlier releases leave markers behind and may reuse a file number, so the number is not enough. */
export function markerName({ file, bytes, meta }: SnapshotInfo): string {
  return `.disposable-${file}-${bytes}-${meta.position.index}`
}

export async function writeMarker(location: string, snapshot: SnapshotInfo): Promise<void> {
  await writeFile(join(location, markerName(snapshot)), '', { mode: 0o600 })
}

export async function listMarkers(location: string): Promise<readonly string[]> {
  return (await readdir(location)).filter((name) => MARKER_FILE.test(name))
}
