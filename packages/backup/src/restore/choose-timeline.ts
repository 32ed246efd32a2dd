/** Selects the timeline that contains the restore target. */
import type { Origin } from '../archive/archive.ts'
import { readOrigin, type Timeline } from '../archive/timelines.ts'
import { BackupError } from '../base/error.ts'
import type { Reader } from './files.ts'
import { describeMisordered, resolveConcurrent } from './concurrent.ts'
import { seekFile } from './seek.ts'
import type { Target } from './target.ts'

/**
 * Returns the timeline to restore from. Rejects with `NOT_FOUND` if the named timeline does not
 * exist, or with `AMBIGUOUS` if several timelines match.
 */
export async function chooseTimeline(
  reader: Reader,
  timelines: readonly Timeline[],
  target: Target,
  name: string | undefined,
): Promise<Timeline> {
  const named = timelines.filter((each) => name === undefined || each.name === name)
  const [oldest] = named
  if (oldest === undefined)
    throw new BackupError('NOT_FOUND', `there is no timeline ${name}, only ${listNames(timelines)}`)
  const origins = await readOrigins(reader, named)
  if (target.revision === Infinity) {
    const begun = named.filter(({ began }) => began <= target.time)
    const [misordered] = [...origins].flatMap((entry) => describeMisordered(...entry, begun.at(-1)))
    if (misordered !== undefined) throw ambiguous(misordered, begun)
    const concurrent = await resolveConcurrent(reader, begun)
    if (concurrent.length > 1)
      throw ambiguous('several clusters have written to this archive at the same time', concurrent)
    return concurrent[0] ?? oldest
  }
  if (named.length === 1) return oldest
  const reached: Timeline[] = []
  for (const timeline of named) {
    const first = (await seekFile(reader, timeline, 0)) ?? timeline.first
    if (first.revision <= target.revision) reached.push(timeline)
  }
  const candidates = reached.filter(({ last }) => target.revision <= last.revision)
  if (candidates.length > 1)
    throw ambiguous('several timelines contain this restore point', candidates)
  // If no timeline contains the revision, return the nearest timeline. The caller can then report
  // which revisions are available.
  return candidates[0] ?? reached.at(-1) ?? oldest
}

/**
 * Reads which cluster wrote each timeline. Rejects with `AMBIGUOUS` if the timelines come from
 * unrelated clusters.
 */
async function readOrigins(
  { archive, signal }: Reader,
  timelines: readonly Timeline[],
): Promise<ReadonlyMap<string, Origin>> {
  const origins = new Map<string, Origin>()
  for (const timeline of timelines.length > 1 ? timelines : []) {
    const origin = await readOrigin(archive, timeline, signal)
    if (origin !== null) origins.set(timeline.name, origin)
  }
  const lineages = new Set(Array.from(origins.values(), ({ lineage }) => lineage))
  if (lineages.size > 1) throw ambiguous('the timelines belong to different clusters', timelines)
  return origins
}

function ambiguous(problem: string, timelines: readonly Timeline[]): BackupError {
  return new BackupError(
    'AMBIGUOUS',
    `${problem}: choose one of ${listNames(timelines)} (oldest first) with the timeline option`,
  )
}

function listNames(timelines: readonly Timeline[]): string {
  return timelines.map(({ name }) => name).join(', ')
}
