import * as fs from 'node:fs'
import nodePath from 'node:path'
import { fsyncDirectory, fsyncPath } from '@coracle/raft-core/internal/node'

/**
 * Fsyncs a directory so that file creations and renames in it survive a power loss. Syncing the
 * file alone is not enough. No-op where unsupported, such as on Windows. Other file system errors
 * are propagated.
 */
export function syncDirectory(path: string): Promise<void> {
  return fsyncDirectory(fs, path)
}

/** Fsyncs a directory and all its ancestors. */
export function syncPath(location: string): Promise<void> {
  return fsyncPath(fs, nodePath, location)
}
