/** Removes the files that no restore within the retention needs. */
import type { ArchiveFile } from '../archive/names.ts'
import type { Timeline } from '../archive/timelines.ts'
import { inParallel } from '../base/tasks.ts'
import type { Runner } from './options.ts'

export async function removeExpired(
  { archive, keepMs, now }: Runner,
  signal: AbortSignal,
): Promise<void> {
  if (keepMs === Infinity) return
  const { timelines } = await archive.list(signal)
  const expired = timelines.flatMap((timeline) => findExpired(timeline, now() - keepMs))
  // Full backups go first, so that a runner that is killed leaves none whose chain has a hole.
  for (const kind of ['full', 'changes'])
    await inParallel(
      expired.filter((file) => file.kind === kind),
      ({ name }) => archive.remove(name, signal),
    )
}

/**
 * What precedes the full backup that a restore to the cutoff begins with. So the newest state of every
 * timeline stays, however old it is.
 */
export function findExpired({ fulls, changes }: Timeline, cutoff: number): readonly ArchiveFile[] {
  const base = fulls.findLast(({ time }) => time <= cutoff)
  if (base === undefined) return []
  const before = changes.filter(({ revision }) => revision < base.revision)
  return [...fulls.slice(0, fulls.indexOf(base)), ...before]
}
