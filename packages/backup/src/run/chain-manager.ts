/**
 * Verifies the backup chain (the latest full backup and the change files after it). Schedules a new
 * full backup when the chain is broken or too long.
 */
import { EventEmitter, once } from 'node:events'
import type { ArchiveFile } from '../archive/names.ts'
import { sleepOrThrow } from '../base/clock.ts'
import { describe, isUnreadable } from '../base/error.ts'
import type { Task } from '../base/tasks.ts'
import type { StartPoint } from './start-point.ts'
import { Chain } from './chain.ts'
import type { AgentContext } from './options.ts'
import type { ProblemTracker } from './problems.ts'

/**
 * A full backup is triggered when the change files grow larger than the last full backup. This
 * minimum size prevents frequent full backups of a small database.
 */
const MIN_CHANGE_BYTES = 32 << 20
const VERIFYING = 'verifying the archive'

export class ChainManager {
  /** The files needed to restore the latest state, or null if there is no usable backup. */
  chain: Chain | null
  /** Why the backup chain cannot be restored. Cleared by the next full backup. */
  damage: string | null = null
  /** The last time at which the archive was known to be restorable. */
  intactTime: number
  gapTime: number
  readonly #context: AgentContext
  readonly #onChange: () => void
  readonly #events = new EventEmitter()
  /** Change files saved while a full backup is being uploaded. Null if no upload is in progress. */
  #duringUpload: ArchiveFile[] | null = null
  #requestedRevision = 0

  constructor(context: AgentContext, startPoint: StartPoint, onChange: () => void) {
    this.#context = context
    this.#onChange = onChange
    this.chain = startPoint.chain && new Chain(context.archive, startPoint.chain)
    this.intactTime = startPoint.intactTime
    this.gapTime = startPoint.gapTime
    if (startPoint.damage !== null) this.#abandon(startPoint.damage)
  }

  add(file: ArchiveFile): void {
    this.chain?.add(file)
    this.#duringUpload?.push(file)
    this.#events.emit('changed')
  }

  /** Schedules a full backup that includes this revision. */
  requestFull(revision: number): void {
    this.#requestedRevision = Math.max(this.#requestedRevision, revision)
  }

  /**
   * Waits until the next full backup is due. The backup's age and size are checked only after new
   * changes are saved, so an idle cluster is not backed up repeatedly.
   */
  async untilFullIsDue(signal: AbortSignal): Promise<void> {
    const { fullIntervalMs, now } = this.#context
    for (let hasChanged = false; this.chain !== null; hasChanged = true) {
      const { full, changeBytes } = this.chain
      const isOutgrown = changeBytes >= Math.max(full.bytes, MIN_CHANGE_BYTES)
      const isOld = Math.abs(now() - full.time) >= fullIntervalMs
      if (full.revision < this.#requestedRevision || (hasChanged && (isOutgrown || isOld))) return
      await once(this.#events, 'changed', { signal })
    }
  }

  /** Calls `save` to write a full backup, and makes that backup the start of a new backup chain. */
  async replace(save: () => Promise<ArchiveFile>): Promise<ArchiveFile> {
    const changes: ArchiveFile[] = (this.#duringUpload = [])
    const full = await save().finally(() => (this.#duringUpload = null))
    this.chain = new Chain(this.#context.archive, { full, changes, isSizeKnown: true })
    this.damage = null
    this.intactTime = full.time
    this.#onChange()
    return full
  }

  async verifyLoop(problems: ProblemTracker, signal: AbortSignal): Promise<never> {
    const verify: Task<void> = () => this.#verify(signal)
    for (;;) {
      // An unverified full backup must be downloaded completely, which can take a long time. Do not
      // report that download as stalled.
      const task = this.chain?.isSizeKnown ? problems.watch(VERIFYING, verify) : verify
      await problems.retry(VERIFYING, signal, task)
      await sleepOrThrow(this.#context.clock, this.#context.verifyIntervalMs, signal)
    }
  }

  async #verify(signal: AbortSignal): Promise<void> {
    const { chain } = this
    if (chain === null) return
    const { isSizeKnown } = chain
    try {
      await chain.verifyFull(signal)
      if (!isSizeKnown) this.#onChange()
      await chain.verifyChanges(signal)
      this.intactTime = this.#context.now()
    } catch (error) {
      if (!isUnreadable(error)) throw error
      if (chain === this.chain) this.#abandon(describe(error))
    }
  }

  #abandon(reason: string): void {
    this.chain = null
    this.damage = `the latest state cannot be restored (${reason}); taking a new full backup`
    this.gapTime = this.#context.now()
    this.#context.log({ level: 'warn', type: 'backup-damaged', message: this.damage })
    this.#events.emit('changed')
    this.#onChange()
  }
}
