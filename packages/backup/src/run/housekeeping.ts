/**
 * Background tasks that write heartbeats and delete expired backups. Their failures are only
 * warnings, because they do not prevent a restore.
 */
import { EventEmitter, once } from 'node:events'
import type { ArchiveFile } from '../archive/names.ts'
import { sleepOrThrow } from '../base/clock.ts'
import { alongside, type Task } from '../base/tasks.ts'
import type { ChainManager } from './chain-manager.ts'
import type { Journal } from './journal.ts'
import type { AgentContext } from './options.ts'
import { Ownership } from './ownership.ts'
import { ProblemTracker } from './problems.ts'
import { removeExpired } from './retention.ts'
import { fetchStandbyWarnings } from './standby.ts'
import type { StatusKey } from './status.ts'

/**
 * Maximum delay before retrying the deletion of expired files, as a multiple of `intervalMs`. The
 * delay is long because each attempt lists the archive, and permission errors are rarely fixed
 * quickly.
 */
const MAX_DELETE_BACKOFF = 720

export class Housekeeping {
  /** An error message if another cluster is writing to the same archive, otherwise null. */
  conflict: string | null = null
  readonly #context: AgentContext
  readonly #chainManager: ChainManager
  readonly #ownership: Ownership
  readonly #problems: ProblemTracker
  readonly #onChange: () => void
  readonly #events = new EventEmitter()
  #standbyWarnings: readonly string[] = []
  #expireFrom: ArchiveFile | null = null

  constructor(
    context: AgentContext,
    session: {
      readonly key: StatusKey
      readonly journal: Journal
      readonly chainManager: ChainManager
    },
    onChange: () => void,
  ) {
    this.#context = context
    this.#chainManager = session.chainManager
    this.#ownership = new Ownership(context, session.key, session.journal)
    this.#problems = new ProblemTracker(context, onChange)
    this.#onChange = onChange
  }

  get warnings(): readonly string[] {
    return [...this.#problems.all, ...this.#standbyWarnings]
  }

  /** Runs the background tasks concurrently, so that a slow task cannot delay heartbeats. */
  run(signal: AbortSignal): Promise<never> {
    const repeat =
      (what: string, task: Task<void>): Task<never> =>
      async (ended) => {
        for (;;) {
          await this.#problems.retry(what, ended, task)
          await sleepOrThrow(this.#context.clock, this.#context.verifyIntervalMs, ended)
        }
      }
    const loops = [
      repeat('writing the heartbeat', (ended) => this.#renew(false, ended)),
      repeat('checking for other agents', (ended) => this.#checkOthers(ended)),
    ]
    return alongside(loops, signal, (ended) => this.#retentionLoop(ended))
  }

  /**
   * Writes a final heartbeat with a TTL of 0 at shutdown. A restore can then start without waiting
   * for the heartbeat to expire.
   */
  release(signal: AbortSignal): Promise<void> {
    return this.#renew(true, signal)
  }

  /**
   * Schedules the deletion of expired files. The retention period is counted back from the given
   * full backup.
   */
  expire(previous: ArchiveFile): void {
    if (this.#context.keepMs === Infinity) return
    this.#expireFrom = previous
    this.#events.emit('expire')
  }

  async #retentionLoop(signal: AbortSignal): Promise<never> {
    for (;;) {
      while (this.#expireFrom === null) await once(this.#events, 'expire', { signal })
      const previous = this.#expireFrom
      this.#expireFrom = null
      const remove = (): Promise<void> => removeExpired(this.#context, previous, signal)
      await this.#problems.retry('removing old files', signal, remove, MAX_DELETE_BACKOFF)
    }
  }

  #renew(isLast: boolean, signal: AbortSignal): Promise<void> {
    const fullRevision = this.#chainManager.chain?.full.revision ?? 0
    return this.#ownership.renew({ fullRevision, isLast }, signal)
  }

  async #checkOthers(signal: AbortSignal): Promise<void> {
    const conflict = await this.#ownership.findConflict(signal)
    const warnings = await fetchStandbyWarnings(this.#context, signal)
    if (conflict === this.conflict && warnings.join() === this.#standbyWarnings.join()) return
    if (conflict !== null && conflict !== this.conflict)
      this.#context.log({ level: 'error', type: 'backup-conflict', message: conflict })
    this.conflict = conflict
    this.#standbyWarnings = warnings
    this.#onChange()
  }
}
