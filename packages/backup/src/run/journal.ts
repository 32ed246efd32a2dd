/** Buffers changes in memory and writes them to the archive as change files. */
import { EventEmitter, once } from 'node:events'
import { Event_EventType } from '@coracle/etcd-protocol/wire'
import type { AuthState } from '@coracle/kv-state-machine'
import { type Header, trackClock, type WriteSample } from '../archive/archive.ts'
import type { ArchiveFile, FileMetadata } from '../archive/names.ts'
import { encodeBatch, encodeState, type Times } from '../archive/records.ts'
import type { Batch } from '../follow/copy.ts'
import type { Revision } from '../follow/revisions.ts'
import type { StartPoint } from './start-point.ts'
import { toWriteSample } from './history.ts'
import type { AgentContext } from './options.ts'
import { STATUS_KEY } from './status.ts'

/** An immutable file awaiting upload. Retries write identical contents. */
interface PendingFile {
  readonly metadata: FileMetadata
  readonly header: Header
  readonly body: Uint8Array
  readonly savedUntil: number
}

/**
 * The buffer is flushed as soon as it reaches this size. At twice this size, new changes must wait
 * for the flush.
 */
const FILE_BYTES = 4 << 20
const RECENT_SAMPLES = 8

export class Journal {
  /** The last revision added to the buffer. */
  revision: number
  readonly leases: Set<bigint> = new Set()
  /** The most recently saved file. */
  last: StartPoint['last']
  /** All writes made before this time are in the archive. */
  savedUntil: number
  readonly #context: AgentContext
  readonly #onSaved: (file: ArchiveFile) => void
  readonly #changes = new EventEmitter()
  readonly #fileBytes: number
  #header: Header
  #records: Uint8Array[] = []
  #bytes = 0
  #time = 0
  /**
   * Whether the buffer has changes that need flushing. Backup status updates do not count. Each
   * flush updates the status, so counting those updates would cause an endless loop of flushes.
   */
  #isDirty = false
  #sealed: PendingFile | null = null
  #saving: Promise<unknown> = Promise.resolve()
  /**
   * All writes committed before this time have been received. It advances only when a linearizable
   * read proves this, because a write's arrival says nothing about the writes queued behind it.
   */
  #receivedUntil: number
  /**
   * Set while the backup is lagging behind the cluster. The lag ends once all writes up to this
   * time have been received.
   */
  #lagUntil: number | null = 0
  /**
   * When a flush last timed out waiting for committed writes, or null if they have since arrived.
   * Unlike `#lagUntil`, this does not need a lease poll to end, because the watch was not interrupted.
   */
  #backlogUntil: number | null = null
  /** The deadline for the next `confirm` call. */
  #overdueAt = Infinity
  /** See {@link expectTimer}. */
  #timerOverdueAt = Infinity

  constructor(
    context: AgentContext,
    { last, header, savedUntil }: StartPoint,
    onSaved: (file: ArchiveFile) => void,
  ) {
    this.#onSaved = onSaved
    this.#context = context
    this.#fileBytes = context.fileBytes ?? FILE_BYTES
    this.#header = header
    this.last = last
    this.revision = last.revision
    this.savedUntil = savedUntil
    this.#receivedUntil = savedUntil
  }

  get header(): Header {
    return { ...this.#header, previous: this.last.name }
  }

  get isLagging(): boolean {
    return this.#lagUntil !== null
  }

  /** Every revision up to this one is either saved or a backup status update. */
  get coveredRevision(): number {
    return this.#isSaved ? this.revision : this.last.revision
  }

  /** Whether every received change is in the archive. */
  get #isSaved(): boolean {
    return !this.#isDirty && this.#sealed === null
  }

  /** Appends a batch, blocking while the buffer is full. */
  async apply(batch: Batch, signal: AbortSignal): Promise<void> {
    const { granted = [], revisions = [], ended = [] } = batch
    const leaseCount = granted.length + ended.length
    if (leaseCount + revisions.length === 0) return
    const record = await encodeBatch(batch, this.#times(), this.#context.clock)
    for (const { id } of granted) this.leases.add(id)
    for (const id of ended) this.leases.delete(id)
    this.revision += revisions.length
    for (const revision of revisions)
      if (revision === revisions.at(-1) || isStatusUpdate(revision)) this.#sampleWrite(revision)
    this.#add(record, leaseCount > 0 || !revisions.every(isStatusUpdate))
    while (this.#bytes >= 2 * this.#fileBytes) {
      this.markLagging()
      await once(this.#changes, 'sealed', { signal })
      this.markLagging()
    }
  }

  /**
   * Records the IDs of all current leases. A restore drops any other leases, such as leases that
   * expired while no agent was running.
   */
  recordLeases(): void {
    this.#add(encodeState({ leases: Array.from(this.leases, String) }, this.#times()), true)
  }

  /** Causes a flush even if nothing has changed, so that a new file shows the backup's coverage. */
  recordCoverage(): void {
    this.#add(encodeState({}, this.#times()), true)
  }

  /** Records that the upload of a full backup has completed. */
  recordFull({ revision }: ArchiveFile): void {
    this.#header = { ...this.#header, fullRevision: revision }
  }

  recordUsers(auth: AuthState, usersMark: string): void {
    this.#header = { ...this.#header, usersMark }
    this.#add(encodeState({ auth }, this.#times()), true)
  }

  /**
   * Marks the backup as lagging behind the cluster. While it lags, a write's arrival time is not a
   * good estimate of its commit time.
   */
  markLagging(): void {
    this.#lagUntil = this.#context.now()
  }

  /** Records that committed writes are still on their way to the agent. */
  markBacklog(): void {
    this.#backlogUntil = this.#context.now()
  }

  /** Records that all writes committed before `time` have been received. */
  markReceived(time: number): void {
    // A slow request can finish after a newer request. Go back only if the clock was set back.
    if (time < this.#receivedUntil && this.#receivedUntil <= this.#context.now()) return
    this.#receivedUntil = time
    if (this.#isSaved) this.savedUntil = time
    if (this.#backlogUntil === null || time < this.#backlogUntil) return
    this.#backlogUntil = null
    this.recordCoverage()
  }

  /**
   * The process is considered to have been paused unless this method is called again by `overdueAt`.
   * That is a monotonic time, so that a small correction of the system clock does not count.
   */
  expectTimer(overdueAt: number): void {
    this.#detectStall(this.#context.now())
    this.#timerOverdueAt = overdueAt
  }

  /**
   * Records that all writes and lease changes before `time` have been received. If this method is
   * not called again by `overdueAt`, the backup is considered to be lagging.
   */
  confirm(time: number, overdueAt: number): void {
    this.#detectStall(this.#context.now())
    this.#overdueAt = overdueAt
    this.markReceived(time)
    if (this.#lagUntil === null || time < this.#lagUntil) return
    this.#lagUntil = null
    // The timestamps of this record show a restore that the backup has caught up.
    this.recordLeases()
  }

  /** Resolves when there are changes to flush. */
  async untilDirty(signal: AbortSignal): Promise<void> {
    while (!this.#isDirty) await once(this.#changes, 'dirty', { signal })
  }

  /** Resolves when the buffer reaches the flush threshold. */
  async untilFull(signal: AbortSignal): Promise<void> {
    while (this.#bytes < this.#fileBytes) await once(this.#changes, 'full', { signal })
  }

  /**
   * Writes the buffered records to the archive. The buffer is not written if its newest record is
   * later than `endTime`.
   */
  save(signal: AbortSignal, endTime: number = Infinity): Promise<void> {
    const saved = this.#saving.then(async () => {
      await this.#writeSealed(signal)
      // After an abort, the caller may have been unable to determine `endTime`.
      if (this.#records.length > 0) signal.throwIfAborted()
      if (this.#time <= endTime) this.#seal()
      return await this.#writeSealed(signal)
    })
    this.#saving = Promise.allSettled([saved])
    return saved
  }

  #seal(): void {
    if (this.#records.length === 0) return
    const { revision, last } = this
    // File names consist of revisions and a timestamp. If the revision has not changed, use a later
    // timestamp to keep the name unique.
    const time = Math.max(this.#time, revision === last.revision ? last.time + 1 : 0)
    this.#header = trackClock(this.#header, last.time, time)
    this.#sealed = {
      metadata: { timeline: last.timeline, kind: 'changes', after: last.revision, revision, time },
      header: this.header,
      body: Buffer.concat(this.#records),
      savedUntil: this.#receivedUntil,
    }
    this.#records = []
    this.#bytes = 0
    this.#isDirty = false
    this.#changes.emit('sealed')
  }

  async #writeSealed(signal: AbortSignal): Promise<void> {
    if (this.#sealed === null) return
    const { metadata, header, body, savedUntil } = this.#sealed
    const content = { header: { ...header, savedUntil }, body: [body] }
    const file = await this.#context.archive.write(metadata, content, signal)
    this.last = file
    this.#sealed = null
    this.savedUntil = this.#isSaved ? this.#receivedUntil : savedUntil
    this.#onSaved(file)
  }

  #add(record: Uint8Array, needsFlush: boolean): void {
    this.#records.push(record)
    this.#bytes += record.length
    this.#time = this.#context.now()
    this.#isDirty ||= needsFlush || this.#bytes >= this.#fileBytes
    if (this.#isDirty) this.#changes.emit('dirty')
    if (this.#bytes >= this.#fileBytes) this.#changes.emit('full')
  }

  #times(): Times {
    const time = this.#context.now()
    this.#detectStall(time)
    const isLate = this.isLagging || this.#backlogUntil !== null
    return { since: isLate ? this.#receivedUntil : time, time }
  }

  /**
   * Marks the backup as lagging if a deadline has passed. This detects process pauses and
   * network stalls, which do not raise errors.
   */
  #detectStall(now: number): void {
    if (now > this.#overdueAt || this.#context.clock.now() > this.#timerOverdueAt)
      this.#lagUntil = now
  }

  /**
   * Keeps a sample of recent writes, which is used to detect that the cluster has been restored.
   * The sample always includes the latest backup status update, because compaction never removes a
   * key's latest value.
   */
  #sampleWrite(revision: Revision): void {
    const event = revision.events.at(-1)
    if (!event?.kv) return
    const value = event.type === Event_EventType.DELETE ? null : event.kv.value
    const sample = toWriteSample(event.kv.key, revision.number, value)
    const [statusSample = sample, ...recent] = this.#header.witnesses
    const witnesses: readonly WriteSample[] = isStatusUpdate(revision)
      ? [sample, ...recent]
      : [statusSample, ...recent.slice(1 - RECENT_SAMPLES), sample]
    this.#header = { ...this.#header, witnesses }
  }
}

/**
 * Whether the revision's only change is a put to the backup status key. Deleting that key counts as
 * an ordinary change, so it triggers a flush that recreates the key.
 */
function isStatusUpdate({ events: [event, other] }: Revision): boolean {
  if (other !== undefined || event?.type === Event_EventType.DELETE) return false
  return event?.kv?.key.length === STATUS_KEY.length && STATUS_KEY.equals(event.kv.key)
}
