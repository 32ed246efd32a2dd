/**
 * Replays change files on top of a full backup. Stops at the restore target or at the first missing
 * revision.
 */
import { createHash } from 'node:crypto'
import { codecOf } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import type { Header } from '../archive/archive.ts'
import { type ArchiveFile, type FileMetadata, parseName } from '../archive/names.ts'
import type { ChangeRecord } from '../archive/records.ts'
import { sumBytes, type Timeline } from '../archive/timelines.ts'
import { BackupError, damaged } from '../base/error.ts'
import { readAhead } from '../base/tasks.ts'
import {
  catchFileError,
  type Changes,
  decodeChanges,
  type Full,
  readChanges,
  type Reader,
  revisionOf,
} from './files.ts'
import type { LeaseAuthState } from './lease-auth-state.ts'
import type { Target } from './target.ts'

/**
 * The contents of a change file, and the range of revisions to apply. `after` is exclusive and
 * `revision` is inclusive.
 */
export interface Segment extends Pick<FileMetadata, 'after' | 'revision'> {
  readonly body: Buffer
}

/**
 * Number of extra files to list after reaching the restore target. Files are sorted by their last
 * revision, so a later file may still contain revisions from before the target.
 */
const LOOKAHEAD_FILES = 500
const EVENT = codecOf('mvccpb.Event')

export class Replay {
  /** The last revision replayed so far. */
  revision: number
  time: number
  /**
   * True if the backup was lagging at the target time. Timestamps are then imprecise, so the replay
   * may have stopped too early.
   */
  isApproximate = false
  /** True if the backup was lagging when the agent received the last replayed record. */
  wasLagging = false
  /** Errors for all missing or corrupt files, including files that the replay did not need. */
  readonly fileErrors: BackupError[] = []
  readonly #timeline: Timeline
  readonly #full: ArchiveFile
  readonly #leaseAuth: LeaseAuthState
  readonly #target: Target
  readonly #names = new Set<string>()
  /**
   * The change files that follow the full backup, in replay order. May include files beyond the
   * restore target.
   */
  readonly #changes: ArchiveFile[] = []
  readonly #fulls: ArchiveFile[] = []
  /** Hashes of revisions that appear in more than one file, used to check that the files agree. */
  readonly #overlaps = new Map<number, { readonly name: string; readonly digest: string }>()
  #end: 'target' | 'break' | null = null

  constructor(timeline: Timeline, { file }: Full, leaseAuth: LeaseAuthState, target: Target) {
    this.#timeline = timeline
    this.#full = file
    this.#leaseAuth = leaseAuth
    this.#target = target
    this.revision = file.revision
    this.time = file.time
  }

  /** Whether the replay reached the target. */
  get isComplete(): boolean {
    const { revision, time } = this.#target
    if (revision !== Infinity) return this.revision === revision
    if (this.#end === 'target' || this.time >= time) return true
    return this.#end === null && this.revision === this.#timeline.last.revision
  }

  /** Whether the replay stopped at a record beyond the target rather than running out of files. */
  get hasPassedTarget(): boolean {
    return this.#end === 'target'
  }

  async *run(reader: Reader): AsyncGenerator<Segment> {
    const { archive, signal, progress } = reader
    const files = await this.#chooseFiles(reader)
    const count = progress('reading changes', sumBytes(files))
    const read = (file: ArchiveFile): Promise<Changes | BackupError> =>
      readChanges(archive, file, { signal, count }).catch(catchFileError)
    let at = 0
    for await (const changes of readAhead(files, read)) {
      const file = files[at++] as ArchiveFile
      if (file.after > this.revision) break
      const { revision: after } = this
      try {
        if (changes instanceof BackupError) throw changes
        this.#applyFile(file, changes, files[at]?.after ?? Infinity)
        if (this.revision > after) yield { after, revision: this.revision, body: changes.body }
      } catch (error) {
        this.#recordFileError(file, catchFileError(error))
      }
      if (this.#end === 'target' && this.#isSavedEarlier(file, files.slice(at))) {
        this.#end = null
        this.isApproximate = false
      }
      if (this.#end !== null) break
    }
    if (!this.isComplete) await this.#reportMissingFiles(reader)
  }

  /**
   * Lists the change files to replay. The list includes the first file dated after the target time,
   * because that file may also contain earlier changes. A file does not count as the first if it
   * repeats revisions of an earlier date, which happens when a paused agent resumes after a takeover.
   */
  async #chooseFiles({ archive, signal }: Reader): Promise<readonly ArchiveFile[]> {
    const { name, last } = this.#timeline
    const range = { fromRevision: this.revision, signal }
    let [limit, beyond] = [this.#target.revision, 0]
    for await (const file of archive.listFiles(name, range)) {
      // Ignore files that were added after the timeline was scanned.
      if (file.name > last.name || (file.after > limit && ++beyond > LOOKAHEAD_FILES)) break
      this.#names.add(file.name)
      if (file.kind === 'full') {
        this.#fulls.push(file)
        continue
      }
      const isLate = file.time > this.#target.time
      if (isLate && file.revision > this.revision) limit = Math.min(limit, file.revision)
      if (!isLate && file.after <= limit) limit = this.#target.revision
      this.#changes.push(file)
    }
    return this.#changes.sort((a, b) => a.after - b.after).filter(({ after }) => after <= limit)
  }

  /**
   * Whether another agent saved the next revision before the target time, so that the later date in
   * `file`, which a paused agent wrote, does not end the replay.
   */
  #isSavedEarlier(file: ArchiveFile, others: readonly ArchiveFile[]): boolean {
    const hasNext = ({ after, revision }: ArchiveFile): boolean =>
      after <= this.revision && this.revision < revision
    const isLate = ({ time }: ArchiveFile): boolean => time > this.#target.time
    return isLate(file) && hasNext(file) && others.some((each) => hasNext(each) && !isLate(each))
  }

  #applyFile(file: ArchiveFile, changes: Changes, nextAfter: number): void {
    const records = decodeChanges(file, changes)
    const previous = this.#findMissing(changes.header.previous)
    if (previous !== null) this.#recordFileError(previous, damaged(previous.name, 'is missing'))
    this.#compareOverlap(file, records, nextAfter)
    let position = file.after
    for (const record of records) {
      const last = record.events.at(-1)
      position = last === undefined ? position : revisionOf(last)
      if (this.#end !== null || position < this.#full.revision) continue
      if (position >= this.revision) this.#applyRecord(record, position)
      // These revisions were already replayed from another file. Apply only the lease and auth
      // changes, which the other file may lack.
      else if (record.time <= this.#target.time)
        this.#leaseAuth.applyLeasesAndAuth(record, position)
    }
  }

  #applyRecord(record: ChangeRecord, position: number): void {
    const { revision, time } = this.#target
    if (record.time > time) {
      // Do not stop at a record whose revision is already in the full backup. Only a new revision
      // can show that the replay has passed the target time.
      if (position === this.revision && record.events.length > 0) return
      this.isApproximate = record.since < time
      this.#end = 'target'
      return
    }
    if (record.time >= this.time) this.wasLagging = record.since < record.time
    const reached = Math.min(position, revision)
    const isNew = (event: Event): boolean =>
      revisionOf(event) > this.revision && revisionOf(event) <= reached
    this.#leaseAuth.applyEvents(record, record.events.filter(isNew))
    if (position > revision) this.#end = 'target'
    else this.#leaseAuth.applyLeasesAndAuth(record, position)
    if (reached > this.revision || position <= revision)
      this.time = Math.max(this.time, record.time)
    this.revision = reached
  }

  /**
   * Throws if two files contain different events for the same revision, because there is no way to
   * tell which file is correct. Files can overlap when two agents are briefly active at the same
   * time.
   */
  #compareOverlap(file: ArchiveFile, records: readonly ChangeRecord[], nextAfter: number): void {
    if (file.after >= this.revision && file.revision <= nextAfter) return
    const digests = new Map<number, string>()
    for (const event of records.flatMap(({ events }) => events)) {
      const hash = createHash('sha256').update(digests.get(revisionOf(event)) ?? '')
      digests.set(revisionOf(event), hash.update(EVENT.encode(event)).digest('base64'))
    }
    for (const [revision, digest] of digests) {
      const first = this.#overlaps.get(revision)
      if (first === undefined && revision > nextAfter)
        this.#overlaps.set(revision, { name: file.name, digest })
      if (first !== undefined && first.digest !== digest && revision <= this.#target.revision)
        throw new RevisionConflict([first.name, file.name], revision)
    }
  }

  /**
   * Records that a file is missing or corrupt. The replay normally continues, because another file
   * may contain the same revisions. It stops if the file held only lease or auth changes, which
   * cannot be recovered from other files.
   */
  #recordFileError(file: FileMetadata, error: BackupError): void {
    this.fileErrors.push(error)
    const isNeeded = file.revision >= this.revision && file.time > this.#full.time
    if (isNeeded && file.after === file.revision) this.#end = 'break'
  }

  /**
   * Reports which missing file caused a gap in the revisions. Each file header names the preceding
   * file, so this reads the first header after the gap. Nothing is reported if compaction caused
   * the gap.
   */
  async #reportMissingFiles({ archive, signal }: Reader): Promise<void> {
    const readNext = async (files: readonly ArchiveFile[]): Promise<Header | undefined> => {
      const next = files.find(({ after }) => after > this.revision)
      const header = next && (await archive.readHeader(next.name, signal).catch(catchFileError))
      return header instanceof BackupError ? undefined : header
    }
    const [changes, full] = [await readNext(this.#changes), await readNext(this.#fulls)]
    for (const header of [changes, full]) {
      const missing = this.#findMissing(header?.previous)
      // After a gap, the agent saves changes while it uploads a full backup. If a crash interrupts
      // the upload, that backup never existed, and the next one takes its place.
      const wasInterrupted =
        missing?.kind === 'full' && missing.revision > (full?.fullRevision ?? Infinity)
      if (missing !== null && !wasInterrupted)
        this.fileErrors.push(damaged(missing.name, 'is missing'))
    }
  }

  /**
   * Returns the named file's metadata if the file is missing, or null otherwise. Files older than
   * the full backup do not count as missing, because they may have expired.
   */
  #findMissing(name: string | null | undefined): (FileMetadata & { readonly name: string }) | null {
    if (!name || this.#names.has(name)) return null
    const metadata = parseName(name)
    const isExpired = metadata === null || metadata.revision < this.#full.revision
    return isExpired || (metadata.kind === 'full' && metadata.revision === this.#full.revision)
      ? null
      : { ...metadata, name }
  }
}

/**
 * Thrown when two files contain different events for the same revision. The caller must discard the
 * replayed state, which already includes the first file's events.
 */
export class RevisionConflict extends Error {
  override readonly name = 'RevisionConflict'
  readonly revision: number

  constructor([first, second]: readonly [string, string], revision: number) {
    super(`${first} and ${second} disagree about revision ${revision}`)
    this.revision = revision
  }
}
