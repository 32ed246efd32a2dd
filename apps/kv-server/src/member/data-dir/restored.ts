/**
 * `restored.json` describes a data directory created by `snapshot restore`. It is removed on first
 * start.
 */
import { join } from 'node:path'
import type { InitialClusterSettings } from '../config/initial-cluster.ts'
import { type Files, localFiles } from './files.ts'
import { decodeChecksummed, encodeChecksummed, throwIfNewerFormat } from './checksummed-json.ts'

export const RESTORED_FILE = 'restored.json'
const CHECKSUMMED_FIELDS = ['state', 'origin', 'beginning'] as const

export interface Restored {
  readonly format: 1
  /** Whether the restore completed. The server does not start from an incomplete restore. */
  readonly isWhole: boolean
  /**
   * A fingerprint of the restored data. Members can form a cluster only if their fingerprints
   * match.
   */
  readonly state: string
  /** The snapshot identifier that is sent to peers. Absent in files from older releases. */
  readonly origin?: string
  /** Whether the restored data has authentication enabled. Absent in files from older releases. */
  readonly hasAuth?: boolean
  /**
   * The initial cluster settings passed to `snapshot restore`. If null, the member's startup flags
   * are used.
   */
  readonly beginning: InitialClusterSettings | null
}

/** Reads `restored.json`. Returns null if the file does not exist. */
export function readRestored(dataDir: string, files: Files = localFiles): Restored | null {
  const path = join(dataDir, RESTORED_FILE)
  if (!files.exists(path)) return null
  const bytes = files.read(path)
  const restored = decodeChecksummed<Restored>(bytes, CHECKSUMMED_FIELDS)
  if (restored?.format === 1) return restored as Restored
  throwIfNewerFormat(bytes, dataDir)
  throw new Error(
    `${RESTORED_FILE} is corrupted: empty the directory, and restore the snapshot again`,
  )
}

export function writeRestored(
  dataDir: string,
  restored: Omit<Restored, 'format'>,
  files: Files = localFiles,
): Promise<void> {
  return files.replace(
    join(dataDir, RESTORED_FILE),
    encodeChecksummed({ format: 1, ...restored }, CHECKSUMMED_FIELDS),
  )
}

export function forgetRestored(dataDir: string, files: Files = localFiles): Promise<void> {
  return files.remove(join(dataDir, RESTORED_FILE))
}
