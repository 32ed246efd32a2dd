/** Where `snapshot save` writes. Only a regular file is ever replaced, and never a link to one. */
import { fstatSync, lstatSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, isAbsolute } from 'node:path'
import { UsageError } from '../base/arguments/usage.ts'

export type SnapshotTarget =
  /** A regular file, or none yet. The path does not end in a link. */
  | { readonly type: 'file'; readonly path: string }
  /** Written by its descriptor: it may be a socket, which cannot be opened by name. */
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

/** Unlike `realpath`, also to a file that does not exist yet. `stat` has refused a loop. */
function followLinks(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path
  const next = readlinkSync(path)
  // Not normalized: `..` after a link is not the folder before it.
  return followLinks(isAbsolute(next) ? next : `${realpathSync.native(dirname(path))}/${next}`)
}
