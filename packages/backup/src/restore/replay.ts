/**
 * Replays change files on top of a full backup. Stops at the restore target or at the first missing
 * revision.
 */
import { createHash } from 'node:crypto'
import { codecOf } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import { type ArchiveFile, type FileMetadata, parseName } from '../archive/names.ts'
import type { ChangeRecord } from '../archive/records.ts'
import { sumBytes, type Timeline } from '../archive/timelines.ts'
import { BackupError, damaged } from '../base/error.ts'
import { readAhead } from '../base/tasks.ts'
import {
  asDamage,
  type Changes,
  decodeChanges,
  type Full,
  readChanges,
  type Reader,
  revisionOf,
} from './files.ts'
import type { LeaseAuthState } from './lease-auth-state.ts'
import type { Target } from './target.ts'

/** A change file body and the revision range (`after`, `revision`] to apply from it. */
export interface Piece extends Pick<FileMetadata, 'after' | 'revision'> {
  readonly body: Buffer
}

/**
 * How many files to examine beyond the target. Files are sorted by their last revision, so a file
 * that starts before the target can appear late in the listing.
 */
const LOOKAHEAD_FILES = 500
const EVENT = codecOf('mvccpb.Event')

export class Replay {
  /** The current replay position. */
  revision: number
  time: number
  /** True if the agent was lagging, so the next revision may also predate the target time. */
  isApproximate = false
  /** All file errors, even if the affected revisions were recovered from other files. */
  readonly damage: BackupError[] = []
  readonly #timeline: Timeline
  readonly #full: ArchiveFile
  readonly #ledger: LeaseAuthState
  readonly #target: Target
  readonly #names = new Set<string>()
  /** Change files from the full backup to slightly beyond the target, in replay order. */
  readonly #changes: ArchiveFile[] = []
  readonly #fulls: ArchiveFile[] = []
  /** Source file and event digest of each revision that also appears in a later file. */
  readonly #overlaps = new Map<number, { readonly name: string; readonly digest: string }>()
  #end: 'target' | 'break' | null = null

  constructor(timeline: Timeline, { file }: Full, ledger: LeaseAuthState, target: Target) {
    this.#timeline = timeline
    this.#full = file
    this.#ledger = ledger
    this.#target = target
    this.revision = file.revision
    this.time = file.time
  }

  /** Whether the replay reached the target. */
  get isWhole(): boolean {
    const { revision, time } = this.#target
    if (revision !== Infinity) return this.revision === revision
    if (this.#end === 'target' || this.time >= time) return true
    return this.#end === null && this.revision === this.#timeline.last.revision
  }

  /** Whether the replay stopped at a record beyond the target rather than running out of files. */
  get hasPassedTarget(): boolean {
    return this.#end === 'target'
  }

  async *run(reader: Reader): AsyncGenerator<Piece> {
    const { archive, signal, progress } = reader
    const files = await this.#chooseFiles(reader)
    const count = progress('reading changes', sumBytes(files))
    const read = (file: ArchiveFile): Promise<Changes | BackupError> =>
      readChanges(archive, file, { signal, count }).catch(asDamage)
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
        this.#lose(file, asDamage(error))
      }
      if (this.#end !== null) break
    }
    if (!this.isWhole) await this.#nameMissing(reader)
  }

  /** Includes one file beyond the target time, to confirm that no earlier changes remain. */
  async #chooseFiles({ archive, signal }: Reader): Promise<readonly ArchiveFile[]> {
    const { name, last } = this.#timeline
    const range = { fromRevision: this.revision, signal }
    let [limit, beyond] = [this.#target.revision, 0]
    for await (const file of archive.listFiles(name, range)) {
      // A running agent may have added files since the timeline was scanned.
      if (file.name > last.name || (file.after > limit && ++beyond > LOOKAHEAD_FILES)) break
      this.#names.add(file.name)
      if (file.kind === 'full') {
        this.#fulls.push(file)
        continue
      }
      if (file.time > this.#target.time && file.revision > this.revision)
        limit = Math.min(limit, file.revision)
      this.#changes.push(file)
    }
    return this.#changes.sort((a, b) => a.after - b.after).filter(({ after }) => after <= limit)
  }

  #applyFile(file: ArchiveFile, changes: Changes, nextAfter: number): void {
    const records = decodeChanges(file, changes)
    const previous = this.#findMissing(changes.header.previous)
    if (previous !== null) this.#lose(previous, damaged(previous.name, 'is missing'))
    this.#compareOverlap(file, records, nextAfter)
    let position = file.after
    for (const record of records) {
      const last = record.events.at(-1)
      position = last === undefined ? position : revisionOf(last)
      if (this.#end !== null || position < this.#full.revision) continue
      if (position >= this.revision) this.#applyRecord(record, position)
      // An overlapping file already supplied these revisions, but may lack the lease and auth
      // changes.
      else if (record.time <= this.#target.time) this.#ledger.applyRest(record, position)
    }
  }

  #applyRecord(record: ChangeRecord, position: number): void {
    const { revision, time } = this.#target
    if (record.time > time) {
      // Skip this record if the full backup already contains its revision. Its timestamp does not
      // indicate when the next revision was written.
      if (position === this.revision && record.events.length > 0) return
      this.isApproximate = record.since < time
      this.#end = 'target'
      return
    }
    const reached = Math.min(position, revision)
    const isNew = (event: Event): boolean =>
      revisionOf(event) > this.revision && revisionOf(event) <= reached
    this.#ledger.applyEvents(record, record.events.filter(isNew))
    if (position > revision) this.#end = 'target'
    else this.#ledger.applyRest(record, position)
    if (reached > this.revision || position <= revision)
      this.time = Math.max(this.time, record.time)
    this.revision = reached
  }

  /**
   * Checks that files covering the same revisions have the same events. Such files exist when two
   * agents are briefly active at once. A mismatch is an error, because either file could be wrong.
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
   * Records a missing or corrupt file. Its revisions may be recoverable from overlapping files. A
   * file that holds only lease or auth changes cannot be recovered that way.
   */
  #lose(file: FileMetadata, damage: BackupError): void {
    this.damage.push(damage)
    const isNeeded = file.revision >= this.revision && file.time > this.#full.time
    if (isNeeded && file.after === file.revision) this.#end = 'break'
  }

  /**
   * Finds the names of missing files from the `previous` field in the headers of later files. If a
   * gap was caused by compaction, no file is reported.
   */
  async #nameMissing({ archive, signal }: Reader): Promise<void> {
    for (const files of [this.#changes, this.#fulls]) {
      const next = files.find(({ after }) => after > this.revision)
      const header = next && (await archive.readHeader(next.name, signal).catch(asDamage))
      const missing = header instanceof BackupError ? null : this.#findMissing(header?.previous)
      if (missing !== null) this.damage.push(damaged(missing.name, 'is missing'))
    }
  }

  /** Ignores files older than the full backup, which retention may have deleted. */
  #findMissing(name: string | null | undefined): (FileMetadata & { readonly name: string }) | null {
    if (!name || this.#names.has(name)) return null
    const facts = parseName(name)
    const isExpired = facts === null || facts.revision < this.#full.revision
    return isExpired || (facts.kind === 'full' && facts.revision === this.#full.revision)
      ? null
      : { ...facts, name }
  }
}

/**
 * Two files conflict at a revision. The replay must be discarded, because the first file was
 * already applied.
 */
export class RevisionConflict extends Error {
  override readonly name = 'RevisionConflict'
  readonly revision: number

  constructor([first, second]: readonly [string, string], revision: number) {
    super(`${first} and ${second} disagree about revision ${revision}`)
    this.revision = revision
  }
}
