/** Which state of an archive is wanted, and which timeline has it. */
import { checkInteger, checkOptional, checkSignal, wrongType } from '@coracle/raft-core/checks'
import type { Archive } from '../archive/archive.ts'
import type { FileFacts } from '../archive/names.ts'
import { type ArchiveOptions, checkArchiveOptions } from '../archive/open.ts'
import type { Timeline } from '../archive/timelines.ts'
import { BackupError, isOfFile, type Moment } from '../base/error.ts'

export interface SourceOptions extends ArchiveOptions {
  /** A directory, or `s3://BUCKET/PREFIX`. */
  readonly from: string
  /** Ends the work, which then rejects. */
  readonly signal?: AbortSignal | undefined
  /** Is called when a part of the work begins. The function that it returns is told of each step. */
  readonly progress?: ((what: string, totalBytes: number) => (bytes: number) => void) | undefined
}

/** Without `at` and `revision`, the latest state. */
export interface MomentOptions extends SourceOptions {
  /** The state after the last write that the runner had seen by this time. */
  readonly at?: Date | undefined
  readonly revision?: number | undefined
  /** Needed only if several timelines have the moment. */
  readonly timeline?: string | undefined
}

/** Nothing beyond either is restored. Infinity where there is no limit. */
export type Target = Pick<FileFacts, 'revision' | 'time'>

/** Throws a TypeError or RangeError. */
export function checkSource(options: SourceOptions, others: readonly string[] = []): void {
  checkArchiveOptions(options, ['from', 'signal', 'progress', ...others])
  checkOptional(options, { progress: 'function' })
  checkSignal('signal', options.signal)
}

/** Throws a TypeError or RangeError. */
export function resolveTarget(options: MomentOptions): Target {
  checkSource(options, ['at', 'revision', 'timeline'])
  checkOptional(options, { timeline: 'string' })
  const { at, revision } = options
  if (at !== undefined && revision !== undefined) throw new TypeError('at excludes revision')
  if (revision !== undefined) checkInteger('revision', revision, 1)
  if (at !== undefined && typeof at?.getTime !== 'function') throw wrongType('at', 'a Date', at)
  const time = at?.getTime() ?? Infinity
  if (Number.isNaN(time)) throw new RangeError('at is an invalid Date')
  return { revision: revision ?? Infinity, time }
}

export function toMoment({ timeline, revision, time }: Omit<FileFacts, 'kind' | 'after'>): Moment {
  return { timeline, revision, time: new Date(time) }
}

/** Throws `NOT_FOUND` or `AMBIGUOUS`. */
export function chooseTimeline(
  timelines: readonly Timeline[],
  target: Target,
  name: string | undefined,
): Timeline {
  const named = timelines.filter((each) => name === undefined || each.name === name)
  const [oldest] = named
  if (oldest === undefined)
    throw new BackupError('NOT_FOUND', `there is no timeline ${name}, only ${listNames(timelines)}`)
  const candidates = findCandidates(named, target)
  if (candidates.length > 1) throw ambiguous('several timelines have this moment', candidates)
  // If none has it, the nearest explains why.
  return candidates[0] ?? named.findLast(({ first }) => first.revision <= target.revision) ?? oldest
}

/** Rejects with `AMBIGUOUS` if the files of another cluster were copied into the archive. */
export async function checkOneCluster(
  archive: Archive,
  timelines: readonly Timeline[],
  signal: AbortSignal,
): Promise<void> {
  const lineages = new Set<string>()
  for (const { first } of timelines.length > 1 ? timelines : []) {
    try {
      lineages.add((await archive.readHeader(first.name, signal)).origin.lineage)
    } catch (error) {
      // It is named if it is needed.
      if (!isOfFile(error)) throw error
    }
  }
  if (lineages.size > 1) throw ambiguous('the timelines are of different clusters', timelines)
}

function findCandidates(timelines: readonly Timeline[], { revision, time }: Target): Timeline[] {
  if (revision !== Infinity)
    return timelines.filter(
      ({ first, last }) => first.revision <= revision && revision <= last.revision,
    )
  const begun = timelines.filter(({ began }) => began <= time)
  const newest = begun.at(-1)
  if (newest === undefined) return timelines.slice(0, 1)
  // A timeline that went on beside a newer one belongs to a cluster that was copied, not replaced.
  return begun.filter((each) => each === newest || each.last.time > newest.began)
}

function ambiguous(problem: string, timelines: readonly Timeline[]): BackupError {
  return new BackupError('AMBIGUOUS', `${problem}: choose one of ${listNames(timelines)}`)
}

function listNames(timelines: readonly Timeline[]): string {
  return timelines.map(({ name }) => name).join(', ')
}
