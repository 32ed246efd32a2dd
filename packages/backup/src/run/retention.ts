/** Removes the files that no restore within the retention needs. */
import type { ArchiveFile } from '../archive/names.ts'
import type { Timeline } from '../archive/timelines.ts'
import { inParallel } from '../base/tasks.ts'
import type { Runner } from './options.ts'

/**
 * The retention is counted back from the full backup before the new one. So a clock that has leapt ahead for
 * a while removes nothing, and neither does a full backup take the files of a restore that is under way.
 */
export async function removeExpired(
  { archive, keepMs, now }: Runner,
  previous: ArchiveFile,
  signal: AbortSignal,
): Promise<void> {
  if (keepMs === Infinity) return
  const { timelines } = await archive.list(signal)
  const times = { cutoff: Math.min(previous.time, now()) - keepMs, now: now() }
  const expired = timelines.flatMap((timeline) => findExpired(timeline, times))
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
export function findExpired(
  { fulls, changes }: Timeline,
  { cutoff, now }: { readonly cutoff: number; readonly now: number },
): readonly ArchiveFile[] {
  // One that follows a recent one is not old, whatever the clock said. One from the future says nothing.
  const recent = fulls.findIndex(({ time }) => time > cutoff && time <= now)
  const base = fulls.slice(0, recent < 0 ? Infinity : recent).findLast(({ time }) => time <= cutoff)
  if (base === undefined) return []
  const before = changes.filter(({ revision }) => revision < base.revision)
  return [...fulls.slice(0, fulls.indexOf(base)), ...before]
}
