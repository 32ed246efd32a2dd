/** Health checks and failover performed by standby agents. */
import { coordination } from '@coracle/coordination'
import { BACKUP_KEYS, type BackupStatus } from '@coracle/etcd-protocol/internal'
import { sleepOrThrow } from '../base/clock.ts'
import { describe } from '../base/error.ts'
import { untilAborted } from '../base/tasks.ts'
import type { AgentContext } from './options.ts'
import { fetchStatus } from './status.ts'

/**
 * Standby agents publish warnings by joining an election with this name. Election keys have leases,
 * so a warning disappears automatically when its agent stops.
 */
const WARNINGS = 'warnings'
const MAX_WARNINGS = 10
/**
 * A standby agent warns if it fails to find the active agent's files this many times in a row. A
 * single failure is not enough: the files may have just been deleted, and the active agent needs
 * time to replace them.
 */
const MISSES_BEFORE_WARNING = 4

export async function fetchStandbyWarnings(
  { client }: AgentContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const prefix = `${BACKUP_KEYS.prefix}${WARNINGS}/`
  const { pairs } = await client.range({ prefix }, { limit: MAX_WARNINGS, signal })
  return pairs.map(({ text }) => text)
}

export class Standby {
  readonly #context: AgentContext
  #misses = 0
  /**
   * The fencing token of the agent that was failing at the previous check. If the same agent is
   * still failing at the next check, this standby takes over.
   */
  #failingToken: number | undefined
  #warning: { readonly end: AbortController; readonly ended: Promise<void> } | null = null
  #lastFailure: string | null = null

  constructor(context: AgentContext) {
    this.#context = context
  }

  async run(isActive: () => boolean, signal: AbortSignal): Promise<never> {
    try {
      for (;;) {
        await sleepOrThrow(this.#context.clock, this.#context.verifyIntervalMs / 2, signal)
        if (isActive()) await this.#withdrawWarning()
        else await this.#check(signal).catch((error: unknown) => this.#logFailure(error, signal))
      }
    } finally {
      await this.#withdrawWarning()
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const failingToken = this.#failingToken
    this.#failingToken = undefined
    const { status } = await fetchStatus(this.#context.client, { serializable: true, signal })
    if (status?.failingAgent !== undefined) {
      await this.#context.archive.probe(signal)
      this.#failingToken = status.failingAgent
      if (failingToken === status.failingAgent) await this.#takeOver(status, signal)
    } else if (status?.timeline && status.revision > 0)
      await this.#checkShared(status.timeline, status, signal)
    this.#lastFailure = null
  }

  /**
   * Forces a failover by deleting the failing agent's election key. The caller has already checked
   * that this standby can access the archive.
   *
   * A failing agent never resigns voluntarily. If the archive is down for all agents, resigning
   * would discard buffered changes that the cluster may have already compacted.
   */
  async #takeOver({ failingAgent, problem }: BackupStatus, signal: AbortSignal): Promise<void> {
    const { client, log } = this.#context
    const prefix = `${BACKUP_KEYS.prefix}${BACKUP_KEYS.election}/`
    const { pairs } = await client.range({ prefix }, { signal })
    const failing = pairs.find(({ createRevision }) => createRevision === failingAgent)
    if (failing === undefined) return
    await client.delete(failing.key, { signal })
    const message = `replacing the active agent, which reports: ${problem}`
    log({ level: 'warn', type: 'backup-takeover', message })
  }

  async #checkShared(timeline: string, status: BackupStatus, signal: AbortSignal): Promise<void> {
    const { archive } = this.#context
    let reason = `it lacks the files that the active agent writes to ${status.to}`
    try {
      for await (const _ of archive.listFiles(timeline, { fromRevision: status.revision, signal }))
        return await this.#withdrawWarning()
    } catch (error) {
      signal.throwIfAborted()
      reason = describe(error)
    }
    if (++this.#misses < MISSES_BEFORE_WARNING || this.#warning !== null) return
    this.#raiseWarning(
      `the standby agent on ${archive.platform.hostname()} would not be able to take over the backup in ${archive.address}: ${reason}. All agents must share one bucket or network directory`,
    )
  }

  #raiseWarning(message: string): void {
    const { client, log } = this.#context
    log({ level: 'warn', type: 'backup-unshared', message })
    const end = new AbortController()
    const onError = (error: unknown): void => this.#logFailure(error, end.signal)
    const ended = coordination(client, { prefix: BACKUP_KEYS.prefix, onError })
      .lead(WARNINGS, { value: message, signal: end.signal }, ({ signal }) => untilAborted(signal))
      .catch((error: unknown) => {
        this.#warning = null
        onError(error)
      })
    this.#warning = { end, ended }
  }

  async #withdrawWarning(): Promise<void> {
    this.#misses = 0
    this.#warning?.end.abort()
    await this.#warning?.ended
    this.#warning = null
  }

  #logFailure(error: unknown, signal: AbortSignal): void {
    const message = `a standby check failed, and will be retried: ${describe(error)}`
    if (signal.aborted || message === this.#lastFailure) return
    this.#lastFailure = message
    this.#context.log({ level: 'warn', type: 'backup-failing', message })
  }
}
