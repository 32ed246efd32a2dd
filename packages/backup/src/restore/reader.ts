/** Opens an archive for reading. */
import { setMaxListeners } from 'node:events'
import { AbortScope } from '@coracle/raft-core/internal'
import { openArchive, resolveScratch } from '../archive/open.ts'
import { type Listing, scanArchive } from '../archive/timelines.ts'
import { BackupError } from '../base/error.ts'
import type { Reader } from './files.ts'
import type { SourceOptions } from './target.ts'

/**
 * Opens and scans an archive, runs the callback, and closes the archive. Rejects with `NOT_FOUND`
 * if the archive has no backups.
 */
export async function withReader<Result>(
  options: SourceOptions & { readonly recentOnly?: boolean },
  use: (reader: Reader, listing: Listing) => Promise<Result>,
): Promise<Result> {
  const { from, signal: callerSignal, recentOnly = false, progress = () => () => {} } = options
  using scope = new AbortScope(callerSignal)
  const { signal } = scope
  setMaxListeners(0, signal)
  signal.throwIfAborted()
  using archive = await openArchive(from, options)
  const listing = await scanArchive(archive, { recentOnly, signal })
  if (listing.timelines.length === 0) {
    const [other] = listing.foreign
    const hint = other === undefined ? '' : `, only other files, such as ${other}`
    throw new BackupError('NOT_FOUND', `${archive.address} has no backups${hint}`)
  }
  const scratch = resolveScratch(options)
  return await use({ archive, scratch, signal, callerSignal, progress }, listing)
}

export function describeForeign({ foreign }: Listing): readonly string[] {
  return foreign.map((name) => `${name} is not a backup file, and is ignored`)
}
