/**
 * Summarises timelines from file names. Listings are streamed, because a timeline may have millions
 * of change files.
 */
import { isUnreadable } from '../base/error.ts'
import type { StoredFile } from '../store/store.ts'
import type { Archive, Header, Origin } from './archive.ts'
import { type Heartbeat, readHeartbeat } from './heartbeat.ts'
import { type ArchiveFile, parseTime } from './names.ts'

/**
 * Summary of a timeline: the backups of one uninterrupted cluster history. Restoring a cluster
 * starts a new timeline. A timeline has at least one file.
 */
export interface Timeline {
  readonly name: string
  /** Start time, in Unix milliseconds. */
  readonly began: number
  readonly heartbeat: Heartbeat | null
  /** True if the scan skipped older files. The summary then describes only the recent files. */
  readonly isPartial: boolean
  /** Full backups in revision order. */
  readonly fulls: readonly ArchiveFile[]
  /** The revision ranges that can be restored, in ascending order. */
  readonly spans: readonly Span[]
  /** The file with the lowest revision. */
  readonly first: ArchiveFile
  readonly last: ArchiveFile
  readonly files: number
  readonly bytes: number
  readonly clockResets: readonly ClockReset[]
}

export interface Listing {
  /** Sorted by start time. */
  readonly timelines: readonly Timeline[]
  /** Names of timelines whose backup files are all missing, leaving only the heartbeat file. */
  readonly emptied: readonly string[]
  /** Unrecognised file names, up to `MAX_FOREIGN_NAMES`. */
  readonly foreign: readonly string[]
}

/** A range of restorable revisions: a full backup followed by change files with no gaps. */
interface Span {
  readonly first: ArchiveFile
  last: ArchiveFile
}

/**
 * A backward jump of the backup agent's clock. The `after` field is the last revision before the
 * jump.
 */
interface ClockReset {
  readonly after: number
  readonly from: number
  readonly to: number
}

interface ScanOptions {
  readonly signal: AbortSignal
  /**
   * Starts the scan at the latest full backup, which the heartbeat file identifies. Falls back to a
   * complete scan if no full backup is found.
   */
  readonly recentOnly?: boolean
  readonly onForeign?: (name: string) => void
}

const MAX_FOREIGN_NAMES = 100
const MAX_CLOCK_RESETS = 10_000

export async function scanArchive(
  archive: Archive,
  options: Omit<ScanOptions, 'onForeign'>,
): Promise<Listing> {
  const foreign: string[] = []
  const onForeign = (name: string): void => {
    if (foreign.length < MAX_FOREIGN_NAMES) foreign.push(name)
  }
  const timelines: Timeline[] = []
  const emptied: string[] = []
  for (const name of await archive.listTimelines(options.signal, onForeign)) {
    const timeline = await scanTimeline(archive, name, { ...options, onForeign })
    if (timeline !== null) timelines.push(timeline)
    else if (await readHeartbeat(archive, name, options.signal)) emptied.push(name)
  }
  return { timelines, emptied, foreign: foreign.sort() }
}

/** Lists a timeline's files and summarises them. Returns null if there are no files. */
export async function scanTimeline(
  archive: Archive,
  name: string,
  { recentOnly = false, ...options }: ScanOptions,
): Promise<Timeline | null> {
  // Read the heartbeat before listing files. Otherwise the heartbeat could refer to a file written
  // after the listing, and that file would appear to be missing.
  const heartbeat = await readHeartbeat(archive, name, options.signal)
  const fromRevision = recentOnly ? (heartbeat?.fullRevision ?? 0) : 0
  const summary = await summarize(archive.listFiles(name, { ...options, fromRevision }))
  if (fromRevision > 0 && !summary?.fulls.length) return await scanTimeline(archive, name, options)
  return (
    summary && { ...summary, name, began: parseTime(name), heartbeat, isPartial: fromRevision > 0 }
  )
}

/** Returns the last time that a backup agent wrote a file or heartbeat to the timeline. */
export function lastActiveTime({ last, heartbeat }: Pick<Timeline, 'last' | 'heartbeat'>): number {
  return Math.max(last.time, heartbeat?.time ?? 0)
}

/** How far the clock of a replaced agent may be ahead of its successor's. */
const TAKEOVER_SKEW_MS = 2_000

/**
 * Whether a cluster kept writing to the timeline after another timeline began. A replaced agent can
 * still upload its last file, dated by its own clock. A running cluster also renews its heartbeat.
 */
export async function isActiveAfter(
  { archive, signal }: { readonly archive: Archive; readonly signal: AbortSignal },
  { last, heartbeat }: Pick<Timeline, 'last' | 'heartbeat'>,
  began: number,
): Promise<boolean> {
  if (heartbeat !== null) return heartbeat.time > began || last.time > began + TAKEOVER_SKEW_MS
  if (last.time <= began) return false
  // If an agent fails before its first full backup is acknowledged, the next agent may start a new
  // timeline. The failed agent's uploads can arrive after that, and prove no activity.
  try {
    return (await archive.readHeader(last.name, signal)).fullRevision !== 0
  } catch (error) {
    if (isUnreadable(error)) return true
    throw error
  }
}

/**
 * Returns the time up to which all writes are backed up, assuming that the files up to `last` are
 * intact. `header` is the header of `last`, or null if it is unreadable.
 */
export function coveredUntil(
  { began, heartbeat, last }: Pick<Timeline, 'began' | 'heartbeat' | 'last'>,
  header: Header | null,
): number {
  const isComplete = heartbeat !== null && heartbeat.revision <= last.revision
  const savedUntil = header === null ? began : (header.savedUntil ?? last.time)
  return Math.max(savedUntil, isComplete ? heartbeat.savedUntil : 0)
}

/**
 * Reads the source cluster's identity from a file header, trying several files. Returns null if all
 * of them are corrupt or in cold storage.
 */
export async function readOrigin(
  archive: Archive,
  { first, fulls, last }: Timeline,
  signal: AbortSignal,
): Promise<Origin | null> {
  for (const { name } of new Set([last, ...fulls.slice(-1), first])) {
    try {
      return (await archive.readHeader(name, signal)).origin
    } catch (error) {
      if (!isUnreadable(error)) throw error
    }
  }
  return null
}

export function sumBytes(files: readonly StoredFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0)
}

async function summarize(
  listed: AsyncIterable<ArchiveFile>,
): Promise<Omit<Timeline, 'name' | 'began' | 'heartbeat' | 'isPartial'> | null> {
  const fulls: ArchiveFile[] = []
  const spans: Span[] = []
  const clockResets: ClockReset[] = []
  let [files, bytes] = [0, 0]
  let first: ArchiveFile | undefined
  let last: ArchiveFile | undefined
  let previous: ArchiveFile | undefined
  for await (const file of listed) {
    first ??= file
    last = file
    files++
    bytes += file.bytes
    extendSpans(spans, file)
    if (file.kind === 'full') {
      fulls.push(file)
      continue
    }
    const from = previous && file.after >= previous.revision ? previous.time : 0
    if (file.time < from && clockResets.length < MAX_CLOCK_RESETS)
      clockResets.push({ after: file.after, from, to: file.time })
    previous = file
  }
  return first && last ? { fulls, spans, first, last, files, bytes, clockResets } : null
}

function extendSpans(spans: Span[], file: ArchiveFile): void {
  const at = spans.findIndex(({ last }) => file.after <= last.revision)
  const span = spans[at]
  if (span === undefined) {
    if (file.kind === 'full') spans.push({ first: file, last: file })
  } else if (file.kind === 'changes') {
    // Extend the range to include this file. If the file also overlaps later ranges, merge them
    // into this range.
    spans.length = at + 1
    span.last = file
  }
}
