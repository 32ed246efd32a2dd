/** Opens the cluster state at a restore point. */
import { etcdSnapshotPieces } from '@coracle/etcd-api/internal'
import type { KvContents } from '@coracle/kv-state-machine'
import { nextTurn } from '@coracle/raft-core/internal'
import { checkInteger, checkObject, checkOptionNames } from '@coracle/raft-core/checks'
import { scanTimeline, type Timeline } from '../archive/timelines.ts'
import type { Clock } from '../base/clock.ts'
import { BackupError, type Moment } from '../base/error.ts'
import { build, type RebuiltState } from './build.ts'
import { chooseTimeline } from './choose-timeline.ts'
import { describeSharing } from './concurrent.ts'
import {
  describeCoverage,
  describeLateChanges,
  describeLostTail,
  describeLostTimelines,
  readCoveredUntil,
} from './coverage.ts'
import { dropCompacted } from './compact.ts'
import { catchFileError, type Full, readFull, type Reader } from './files.ts'
import {
  findExportedRevision,
  findLeastRevision,
  findSafeRevision,
  markRestored,
  toFirstContents,
} from './first-contents.ts'
import { describeLockedDatabases } from './locked-databases.ts'
import { describeForeign, withReader } from './reader.ts'
import { RevisionConflict } from './replay.ts'
import { seekFull } from './seek.ts'
import { type MomentOptions, resolveTarget, type Target, toMoment } from './target.ts'

export interface BumpOptions {
  /**
   * Amount to add to the restored revision. All earlier history is then marked as compacted. Pass 0
   * to keep the revision and its history.
   *
   * By default, the new revision is at least one billion higher than any archived revision, so that
   * fencing tokens never decrease. If an earlier restore has raised the revision to the clock, it is the clock's.
   */
  readonly bumpRevision?: number | undefined
}

export interface BackupState extends AsyncDisposable {
  readonly moment: Moment
  /**
   * Problems that did not prevent the restore. For example, recent writes may be missing, an
   * unneeded file may be corrupt, or an in-place restore may have locked a database.
   */
  readonly warnings: readonly string[]
  /** True if the state may be missing writes from before the requested time. */
  readonly mayBeStale?: boolean
  /**
   * Streams a snapshot file for `coracle snapshot restore` or `etcdutl snapshot restore`. Throws
   * `NOT_FOUND` if `at` was given and `mayBeStale` is true.
   */
  snapshot(options?: BumpOptions): AsyncIterable<Uint8Array>
  /** Releases the temporary files in `scratch`. */
  close(): Promise<void>
  /**
   * The unmodified cluster state at the restore point.
   *
   * @internal
   */
  readonly contents: KvContents
  /**
   * Names of older timelines that are assumed to have ended, because a newer timeline exists.
   *
   * @internal
   */
  readonly presumedEnded?: readonly string[]
  /**
   * Returns the initial state for a new cluster. Throws like `snapshot`. Pass `isLeast` if the
   * revision is then raised to the clock. The result then depends only on the archive and the options.
   *
   * @internal
   */
  toFirstContents(options?: BumpOptions, use?: { readonly isLeast: boolean }): KvContents
}

/**
 * Opens a backup at the requested restore point. All required files are downloaded to the `scratch`
 * directory and verified.
 *
 * Rejects with a {@link BackupError} if the point cannot be restored. The error's `lastWhole`
 * property gives the nearest earlier point that can be restored.
 *
 * @example
 * const at = new Date('2026-12-24T17:59Z')
 * await using state = await openBackup({ from: 's3://bucket/prod', at })
 * await writeFile('snapshot.db', state.snapshot(), { flag: 'wx', flush: true })
 */
export async function openBackup(options: MomentOptions): Promise<BackupState> {
  const target = resolveTarget(options)
  return await withReader({ ...options, recentOnly: true }, async (reader, listing) => {
    const { timelines } = listing
    const chosen = await chooseTimeline(reader, timelines, target, options.timeline)
    const mixed = await describeSharing(reader, chosen)
    const isNamed = options.timeline !== undefined
    if (mixed.length > 0 && !isNamed)
      throw new BackupError(
        'AMBIGUOUS',
        `${mixed.join()}: to use it anyway, specify it with the timeline option`,
      )
    const isByTime = !isNamed && target.revision === Infinity
    const { timeline, full, fileErrors } = await findBase(reader, chosen, target)
    let built: RebuiltState | undefined
    try {
      built = await buildToTarget(reader, { timeline, full, fileErrors }, target)
      const staleness = [
        ...(await describeStaleness(reader, timeline, built, target)),
        ...(isByTime ? describeLostTimelines(listing, target.time) : []),
      ]
      const warnings = [
        ...reader.archive.warnings,
        ...describeForeign(listing),
        ...describeUnneededFiles(built, fileErrors),
        ...staleness,
        ...mixed,
        ...describeClock(timeline, target),
        ...(await describeLockedDatabases(built.changes('checking for locked databases'))),
      ]
      const highest = Math.max(...timelines.map(({ last }) => last.revision))
      const uncovered = target.time === Infinity ? [] : staleness
      return {
        ...toState({ full, built, warnings, uncovered, highest }, reader.archive.platform.clock),
        mayBeStale: staleness.length > 0,
        presumedEnded: isByTime
          ? timelines.slice(0, timelines.indexOf(chosen)).map(({ name }) => name)
          : [],
      }
    } catch (error) {
      await using _ = full
      await built?.[Symbol.asyncDispose]()
      throw error
    }
  })
}

interface Base {
  readonly timeline: Timeline
  readonly full: Full
  /** Errors from newer full backups that could not be read. */
  readonly fileErrors: readonly BackupError[]
}

/**
 * Finds the full backup to restore from. Tries the latest backup before the target first. If that
 * fails, lists the entire timeline to look for another backup.
 */
async function findBase(reader: Reader, timeline: Timeline, target: Target): Promise<Base> {
  if (!timeline.isPartial) return await findFull(reader, timeline, target)
  const file = await seekFull(reader, timeline, target)
  const full = file && (await readFull(reader, file).catch(catchFileError))
  if (full && !(full instanceof BackupError)) return { timeline, full, fileErrors: [] }
  const complete = await scanTimeline(reader.archive, timeline.name, { signal: reader.signal })
  return await findFull(reader, complete ?? timeline, target)
}

/** Finds the newest intact full backup before the target, skipping corrupt backups. */
async function findFull(reader: Reader, timeline: Timeline, target: Target): Promise<Base> {
  const fileErrors: BackupError[] = []
  for (const file of timeline.fulls.toReversed()) {
    if (file.revision > target.revision || file.time > target.time) continue
    const full = await readFull(reader, file).catch(catchFileError)
    if (!(full instanceof BackupError)) return { timeline, full, fileErrors }
    fileErrors.push(full)
  }
  const [first] = timeline.fulls
  if (fileErrors[0] !== undefined) throw fileErrors[0]
  if (first === undefined)
    throw new BackupError(
      'DAMAGED',
      `the full backup of timeline ${timeline.name} is missing, or its upload has not completed`,
    )
  throw new BackupError(
    'NOT_FOUND',
    `the restore point is too early: the oldest state of timeline ${timeline.name} is revision ${first.revision}, of ${new Date(first.time).toISOString()}`,
  )
}

async function buildToTarget(reader: Reader, base: Base, target: Target): Promise<RebuiltState> {
  const { name: timeline, last } = base.timeline
  let disagreement: RevisionConflict | undefined
  const built = await build(reader, base, target).catch((error: unknown) => {
    if (!(error instanceof RevisionConflict)) throw error
    disagreement = error
    return build(reader, base, { ...target, revision: error.revision - 1 })
  })
  const { isComplete, revision, time } = built.replay
  if (isComplete && disagreement === undefined) return built
  await built[Symbol.asyncDispose]()
  const lastWhole = toMoment({ timeline, revision, time })
  const fileErrors = [disagreement ?? [], base.fileErrors, built.replay.fileErrors].flat()
  if (fileErrors.length > 0)
    throw new BackupError('DAMAGED', listMessages(fileErrors).join('; '), { lastWhole })
  const problem =
    revision === last.revision
      ? `timeline ${timeline} ends at revision ${revision}`
      : `the archive has a gap after revision ${revision}: later revisions were compacted before they were saved`
  throw new BackupError('NOT_FOUND', problem, { lastWhole })
}

function* describeUnneededFiles(
  { replay }: RebuiltState,
  fileErrors: readonly BackupError[],
): Iterable<string> {
  for (const message of listMessages([...fileErrors, ...replay.fileErrors]))
    yield `${message}, but this restore does not need it`
}

async function describeStaleness(
  reader: Reader,
  timeline: Timeline,
  { replay }: RebuiltState,
  target: Target,
): Promise<readonly string[]> {
  if (replay.isApproximate)
    return await describeLateChanges(reader, timeline, { ...target, revision: replay.revision })
  if (target.revision !== Infinity || replay.hasPassedTarget) return []
  const isLatest = target.time === Infinity
  const lostTail = describeLostTail(timeline)
  if (!replay.wasLagging && isLatest) return lostTail
  if (!replay.wasLagging && replay.time >= target.time) return []
  const until = await readCoveredUntil(reader, timeline)
  if (!isLatest) return until >= target.time ? [] : [describeCoverage(until), ...lostTail]
  if (until >= replay.time) return lostTail
  return [
    `the backup agent was still catching up at the end of the archive, so writes since ${new Date(until).toISOString()} may be missing. If the cluster is running, wait for the agent and restore again`,
    ...lostTail,
  ]
}

function describeClock({ clockResets }: Timeline, { time }: Target): readonly string[] {
  const again = clockResets.find(({ from, to }) => to <= time && time < from)
  if (!again) return []
  return [
    `the backup agent's clock was set back after revision ${again.after}, so the requested time is ambiguous: if this is the wrong state, restore by revision`,
  ]
}

function listMessages(errors: readonly Error[]): readonly string[] {
  return [...new Set(errors.map(({ message }) => message))]
}

function toState(
  parts: {
    readonly full: Full
    readonly built: RebuiltState
    readonly warnings: readonly string[]
    /** The reasons why the state may lack writes from before the requested time. */
    readonly uncovered: readonly string[]
    /** The highest revision in the archive. */
    readonly highest: number
  },
  clock: Clock,
): BackupState {
  const { full, built, warnings, uncovered, highest } = parts
  const { contents, replay } = built
  const moment = toMoment({ ...full.file, revision: replay.revision, time: replay.time })
  const exported = findExportedRevision(highest, clock)
  const toFirst = (options: BumpOptions = {}, { isLeast = false } = {}): KvContents => {
    checkObject('options', options)
    if (uncovered.length > 0)
      throw new BackupError(
        'NOT_FOUND',
        `the archive does not cover the requested time: ${uncovered.join('; ')}. To accept the older state, restore revision ${moment.revision}`,
        { lastWhole: moment },
      )
    const { bumpRevision } = options
    const marked = markRestored(contents, moment, full.header.origin.lineage)
    const byDefault = isLeast ? findLeastRevision(highest, findSafeRevision(highest)) : exported
    if (bumpRevision === undefined) return dropCompacted(toFirstContents(marked, byDefault))
    checkInteger('bumpRevision', bumpRevision)
    checkInteger('the bumped revision', marked.revision + bumpRevision)
    return dropCompacted(toFirstContents(marked, marked.revision + bumpRevision))
  }
  const close = async (): Promise<void> => {
    await using _ = full
    await built[Symbol.asyncDispose]()
  }
  return {
    moment,
    warnings,
    contents,
    toFirstContents: toFirst,
    async *snapshot(options) {
      checkOptionNames('snapshot', options ?? {}, ['bumpRevision'])
      const first = toFirst(options)
      const turn = (): Promise<void> => nextTurn(clock)
      for await (const { bytes } of etcdSnapshotPieces({ contents: () => first }, turn)) yield bytes
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
