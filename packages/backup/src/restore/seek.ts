/** Finds the full backup for an older restore point without listing every file in the timeline. */
import type { ArchiveFile } from '../archive/names.ts'
import type { Timeline } from '../archive/timelines.ts'
import { isUnreadable } from '../base/error.ts'
import type { Reader } from './files.ts'
import type { Target } from './target.ts'

/**
 * The binary search stops once it has narrowed the range to this many revisions. The remaining
 * files can be listed with about one request.
 */
const STEP_REVISIONS = 1_000

/**
 * Finds the newest full backup at or before the restore target. If the result is undefined, the
 * caller must scan the entire timeline.
 */
export async function seekFull(
  reader: Reader,
  timeline: Timeline,
  target: Target,
): Promise<ArchiveFile | undefined> {
  const { archive, signal } = reader
  const isBase = ({ kind, revision, time }: ArchiveFile): boolean =>
    kind === 'full' && revision <= target.revision && time <= target.time
  const isByTime = target.time !== Infinity
  if (isByTime && !(await isTimeUnique(reader, timeline, target.time))) return undefined
  let base = timeline.fulls.findLast(isBase)
  if (base !== undefined) return base
  let end = isByTime ? await bisect(reader, timeline, target.time) : target.revision
  for (let step = 1; base === undefined && end > 0; end -= step, step *= 3)
    for await (const file of archive.listFiles(timeline.name, {
      fromRevision: end - step,
      signal,
    })) {
      if (file.revision > end) break
      if (isBase(file)) base = file
    }
  return base
}

/** Returns the first file whose last revision is at least `fromRevision`. */
export async function seekFile(
  { archive, signal }: Reader,
  { name }: Timeline,
  fromRevision: number,
): Promise<ArchiveFile | undefined> {
  for await (const file of archive.listFiles(name, { fromRevision, signal })) return file
  return undefined
}

/**
 * Whether it is safe to binary-search for this time. It is unsafe if the clock may have been set
 * back, so that the same time occurred twice.
 */
async function isTimeUnique(
  { archive, signal }: Reader,
  { last }: Timeline,
  time: number,
): Promise<boolean> {
  try {
    const { repeatedTimes } = await archive.readHeader(last.name, signal)
    if (repeatedTimes === undefined) return false
    return repeatedTimes === null || time < repeatedTimes[0] || time >= repeatedTimes[1]
  } catch (error) {
    if (isUnreadable(error)) return false
    throw error
  }
}

/**
 * Uses binary search to estimate the cluster's revision at the given time. The estimate may be
 * slightly too high.
 */
async function bisect(reader: Reader, timeline: Timeline, time: number): Promise<number> {
  let low = (await seekFile(reader, timeline, 0))?.revision ?? 0
  let high = timeline.last.revision
  while (high - low > STEP_REVISIONS) {
    const middle = low + Math.floor((high - low) / 2)
    const file = await seekFile(reader, timeline, middle)
    if (file === undefined || file.time > time) high = middle
    else low = middle
  }
  return high
}
