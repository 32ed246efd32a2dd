/**
 * Resolves the output path of `snapshot save`, following symlinks. A regular file is replaced
 * atomically. Pipes and devices are written directly.
 */
import { fstatSync, type Stats, statSync } from 'node:fs'
import { UsageError } from '../base/arguments/usage.ts'

export type SnapshotTarget =
  /** A new or existing regular file. */
  | { readonly type: 'file' }
  /** Standard output. It is not reopened by path, because that fails if stdout is a socket. */
  | { readonly type: 'standard-output' }
  /** A named pipe or a device. */
  | { readonly type: 'stream' }

/**
 * Resolves the snapshot output path. Throws a {@link UsageError} if it is a directory or a
 * terminal.
 */
export function resolveTarget(path: string): SnapshotTarget {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory()) throw new UsageError(`${path} is not a regular file but a directory`)
  if (found !== undefined && isStandardOutput(found)) {
    if (process.stdout.isTTY) throw new UsageError(`${path} is a terminal: redirect the output`)
    return { type: 'standard-output' }
  }
  return found?.isFile() === false ? { type: 'stream' } : { type: 'file' }
}

function isStandardOutput({ dev, ino }: Stats): boolean {
  const output = fstatSync(1)
  return output.dev === dev && output.ino === ino
}
