/**
 * Resolves the output path of `snapshot save`. Only regular files are replaced; symlinks are
 * followed.
 */
import { fstatSync, lstatSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, isAbsolute } from 'node:path'
import { UsageError } from '../base/arguments/usage.ts'

export type SnapshotTarget =
  /** A new or existing regular file, with any final symlink resolved. */
  | { readonly type: 'file'; readonly path: string }
  /**
   * Written through the file descriptor, because stdout may be a socket, which cannot be opened by
   * path.
   */
  | { readonly type: 'standard-output' }
  /** A named pipe or a device. */
  | { readonly type: 'stream' }

/** Throws a {@link UsageError} for a directory or a terminal. */
export function resolveTarget(path: string): SnapshotTarget {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory()) throw new UsageError(`${path} is not a regular file but a directory`)
  if (found !== undefined && isStandardOutput(found)) {
    if (process.stdout.isTTY) throw new UsageError(`${path} is a terminal: redirect the output`)
    return { type: 'standard-output' }
  }
  return found?.isFile() === false ? { type: 'stream' } : { type: 'file', path: followLinks(path) }
}

function isStandardOutput({ dev, ino }: Stats): boolean {
  const output = fstatSync(1)
  return output.dev === dev && output.ino === ino
}

/** Unlike `realpath`, also resolves dangling symlinks. The earlier `stat` call rules out loops. */
function followLinks(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path
  const next = readlinkSync(path)
  // Do not normalise the path, because `..` after a symlink cannot be resolved lexically.
  return followLinks(isAbsolute(next) ? next : `${realpathSync.native(dirname(path))}/${next}`)
}
