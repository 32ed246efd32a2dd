/** Archive listing and verification. */
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { checkInteger } from '@coracle/raft-core/checks'
import type { Header } from '../archive/archive.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { resolvePlatform } from '../archive/open.ts'
import { type Listing, sumBytes, type Timeline } from '../archive/timelines.ts'
import { BackupError, describe, isCold, type Moment } from '../base/error.ts'
import { inBatches, readAhead } from '../base/tasks.ts'
import { build } from './build.ts'
import {
  describeMisordered,
  describeSharing,
  findConcurrent,
  resolveConcurrent,
} from './concurrent.ts'
import { describeLostTail, describeLostTimelines, readCoveredUntil } from './coverage.ts'
import { catchFileError, decodeChanges, readChanges, readFull, type Reader } from './files.ts'
import { describeForeign, withReader } from './reader.ts'
import { RevisionConflict } from './replay.ts'
import { checkSource, type SourceOptions, toMoment } from './target.ts'

export interface VerifyOptions extends SourceOptions {
  /**
   * Reports a problem if the backup lags by more than this many milliseconds. Default: no limit.
   */
  readonly maxAgeMs?: number | undefined
}

export interface ArchiveReport {
  /** The archive's timelines, oldest first. */
  readonly timelines: readonly TimelineReport[]
  /** Descriptions of corrupt, missing or unrecognised files and other archive problems. */
  readonly problems: readonly string[]
}

/** Summary of a timeline, which is a cluster's history between restores. */
export interface TimelineReport {
  readonly name: string
  /**
   * The point at which this timeline branched from its parent. Null for a cluster's first timeline,
   * or if unknown.
   */
  readonly parent: Pick<Moment, 'timeline' | 'revision'> | null
  /** The ranges of revisions that can be restored. */
  readonly spans: readonly { readonly first: Moment; readonly last: Moment }[]
  readonly fullBackups: number
  readonly files: number
  readonly bytes: number
}

/**
 * Summarises an archive from its file names and one header per timeline. Rejects with `NOT_FOUND`
 * if there are no backups.
 */
export async function listBackups(options: SourceOptions): Promise<ArchiveReport> {
  checkSource(options)
  return await withReader(options, async (reader, listing) => {
    const { timelines, problems } = await inspect(reader, listing, async (_, { spans }) =>
      spans.map(({ first, last }) => ({ first: toMoment(first), last: toMoment(last) })),
    )
    return {
      timelines,
      problems: [...problems, ...describeConflict(await findConcurrent(reader, listing.timelines))],
    }
  })
}

/**
 * Verifies an archive by reading every file and running a test restore from each full backup. The
 * report lists only the revision ranges that were restored successfully.
 *
 * Rejects with the same errors as {@link listBackups}, or with `WRONG_KEY` if no file can be
 * decrypted.
 */
export async function verifyBackups(options: VerifyOptions): Promise<ArchiveReport> {
  checkSource(options, ['maxAgeMs'])
  const { maxAgeMs = Infinity } = options
  if (maxAgeMs !== Infinity) checkInteger('maxAgeMs', maxAgeMs, 1)
  const oldestTime = resolvePlatform(options).clock.timeOfDay() - maxAgeMs
  return await withReader(options, async (reader, listing) => {
    const concurrent = await resolveConcurrent(reader, listing.timelines)
    const report = await inspect(reader, listing, verifyUnlessCold)
    const problems = [...report.problems, ...describeConflict(concurrent)]
    const until = Math.max(
      ...(await Promise.all(concurrent.map((each) => readCoveredUntil(reader, each)))),
    )
    if (until < oldestTime)
      problems.push(
        `the backup is too old: it ends at ${new Date(until).toISOString()}. Check that a backup agent is running`,
      )
    return { ...report, problems }
  })
}

function describeConflict(concurrent: readonly Timeline[]): readonly string[] {
  if (concurrent.length < 2) return []
  const names = concurrent.map(({ name }) => name).join(', ')
  return [
    `several clusters have written to this archive at the same time, to timelines ${names}: give each cluster its own archive, and move the timelines that do not belong here`,
  ]
}

type Spans = TimelineReport['spans']

async function inspect(
  reader: Reader,
  listing: Listing,
  findRestorable: (reader: Reader, timeline: Timeline, fileErrors: Error[]) => Promise<Spans>,
): Promise<ArchiveReport> {
  const timelines: TimelineReport[] = []
  const fileErrors: Error[] = []
  const ambiguities: string[] = []
  const lineages = new Set<string>()
  for (const timeline of listing.timelines) {
    const { name, first, fulls, files, bytes } = timeline
    const header = await readHeader(reader, first)
    const origin = header === null || header instanceof BackupError ? null : header.origin
    if (header instanceof BackupError) fileErrors.push(header)
    if (origin !== null && lineages.size > 0 && !lineages.has(origin.lineage))
      fileErrors.push(
        new Error(
          `timeline ${name} belongs to another cluster, unrelated to the earlier timelines`,
        ),
      )
    if (origin !== null) lineages.add(origin.lineage)
    if (fulls.length === 0 && !(await isAbandoned(reader, listing, timeline)))
      fileErrors.push(new Error(`timeline ${name} has no full backup`))
    ambiguities.push(
      ...(await describeSharing(reader, timeline)),
      ...describeMisordered(name, origin, listing.timelines.at(-1)),
    )
    timelines.push({
      name,
      parent: origin?.parent ?? null,
      spans: await findRestorable(reader, timeline, fileErrors),
      fullBackups: fulls.length,
      files,
      bytes,
    })
  }
  const messages = new Set(fileErrors.map(({ message }) => message))
  return {
    timelines,
    problems: [
      ...messages,
      ...ambiguities,
      ...describeLostTimelines(listing, Infinity),
      ...listing.timelines.flatMap(describeLostTail),
      ...describeForeign(listing),
    ],
  }
}

/** Returns null for a file in cold storage, and the error for a missing or corrupt file. */
function readHeader(
  { archive, signal }: Reader,
  { name }: ArchiveFile,
): Promise<Header | BackupError | null> {
  return archive
    .readHeader(name, signal)
    .catch((error: unknown) => (isCold(error) ? null : catchFileError(error)))
}

/**
 * Whether a newer timeline took over before the first full backup was uploaded. Such a timeline was
 * never restorable, so it is a gap in the archive rather than a loss.
 */
async function isAbandoned(reader: Reader, listing: Listing, timeline: Timeline): Promise<boolean> {
  if (timeline === listing.timelines.at(-1) || timeline.heartbeat?.fullRevision) return false
  const header = await readHeader(reader, timeline.last)
  return !(header instanceof BackupError) && header?.fullRevision === 0
}

async function verifyUnlessCold(
  reader: Reader,
  timeline: Timeline,
  fileErrors: Error[],
): Promise<Spans> {
  return await verifyTimeline(reader, timeline, fileErrors).catch((error: unknown) => {
    if (!isCold(error)) throw error
    fileErrors.push(
      new Error(`timeline ${timeline.name} has files in cold storage, and was not verified`),
    )
    return []
  })
}

async function verifyTimeline(
  reader: Reader,
  timeline: Timeline,
  fileErrors: Error[],
): Promise<Spans> {
  const spans: { first: Moment; last: Moment }[] = []
  for (const [at, file] of timeline.fulls.entries()) {
    const until = timeline.fulls[at + 1]?.revision ?? Infinity
    const last = await verifyFull(reader, { timeline, file, until }, fileErrors)
    const before = spans.at(-1)
    if (last === null) continue
    if (before?.last.revision === file.revision) before.last = last
    else spans.push({ first: toMoment(file), last })
  }
  // Replay stops at the first missing or corrupt file, so verify the remaining files separately.
  const { archive, signal } = reader
  for await (const files of inBatches(
    archive.listFiles(timeline.name, { kind: 'changes', signal }),
  )) {
    const unread = files.filter(({ after, revision }) =>
      spans.every(({ first, last }) => after < first.revision || revision >= last.revision),
    )
    if (unread.length === 0) continue
    const count = reader.progress('reading other files', sumBytes(unread))
    const check = async (file: ArchiveFile): Promise<void> => {
      decodeChanges(file, await readChanges(archive, file, { signal, count }))
    }
    for await (const error of readAhead(unread, (file) => check(file).catch(catchFileError)))
      if (error !== undefined) fileErrors.push(error)
  }
  const [wrongKey] = fileErrors.filter((error) => (error as BackupError).code === 'WRONG_KEY')
  if (spans.length === 0 && wrongKey !== undefined) throw wrongKey
  return spans
}

/**
 * Test-restores a full backup and replays changes up to the `until` revision. Returns the last
 * point that was restored, or null if the restore failed.
 */
async function verifyFull(
  reader: Reader,
  { timeline, file, until }: { timeline: Timeline; file: ArchiveFile; until: number },
  fileErrors: Error[],
): Promise<Moment | null> {
  try {
    await using full = await readFull(reader, file)
    await using built = await build(reader, { timeline, full }, { revision: until, time: Infinity })
    const { revision, time } = built.replay
    fileErrors.push(...built.replay.fileErrors)
    try {
      for await (const _ of encodeSnapshot(built.contents));
    } catch (error) {
      reader.signal.throwIfAborted()
      fileErrors.push(
        new Error(`${file.name} and its changes cannot be restored: ${describe(error)}`),
      )
      return null
    }
    return toMoment({ ...file, revision, time })
  } catch (error) {
    fileErrors.push(error instanceof RevisionConflict ? error : catchFileError(error))
    if (!(error instanceof RevisionConflict)) return null
    return await verifyFull(reader, { timeline, file, until: error.revision - 1 }, fileErrors)
  }
}
