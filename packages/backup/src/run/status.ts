/** The status key, where the active agent publishes backup progress. */
import type { Grant } from '@coracle/coordination'
import type { CallOptions, Condition, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, type BackupStatus, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import type { WriteSample } from '../archive/archive.ts'
import { sleepOrThrow } from '../base/clock.ts'
import { HistoryError, toWriteSample } from './history.ts'
import type { AgentContext } from './options.ts'

export const STATUS_KEY: Buffer = Buffer.from(BACKUP_KEYS.status)

const REQUEST_KEY = `${BACKUP_KEYS.prefix}request`
const POLL_MS = 100

export async function fetchStatus(
  client: EtcdClient,
  options: CallOptions & { readonly serializable?: boolean },
): Promise<{ readonly status: BackupStatus | null; readonly modRevision: number }> {
  const pair = await client.get(STATUS_KEY, options)
  return { status: pair && parseBackupStatus(pair.text), modRevision: pair?.modRevision ?? 0 }
}

/**
 * Waits until all earlier writes are backed up, by writing a marker key and waiting for its
 * revision.
 *
 * Without the marker, the latest revision could be a backup status update. Those updates do not
 * trigger a flush, so the wait might never end.
 */
export async function untilSaved(
  { client, clock }: AgentContext,
  stopped: Promise<Error | null>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { revision } = await client.put(REQUEST_KEY, '', { signal })
  for (;;) {
    const end = await Promise.race([stopped, sleepOrThrow(clock, POLL_MS)])
    const { status } = await fetchStatus(client, { signal })
    if (status !== null && status.revision >= revision) return
    if (end !== undefined)
      throw end ?? new Error('the backup was closed before all changes were saved')
  }
}

export class StatusKey {
  /** This agent's fencing token from the leader election. */
  readonly token: number
  readonly #context: AgentContext
  readonly #held: Condition
  /** The status as last read or written by this agent. */
  #known = { modRevision: 0, timeline: null as string | null }

  /** `held` is a transaction condition that is true while this agent is the leader. */
  constructor(context: AgentContext, { held, token }: Pick<Grant, 'held' | 'token'>) {
    this.token = token
    this.#context = context
    this.#held = held
  }

  async read(signal: AbortSignal): Promise<BackupStatus> {
    const { status, modRevision } = await fetchStatus(this.#context.client, { signal })
    this.#known = { modRevision, timeline: status?.timeline ?? null }
    const { archive, now } = this.#context
    const none = { revision: 0, fullRevision: 0, time: now(), gapTime: 0, problem: null }
    return status ?? { lineage: null, timeline: null, parent: null, to: archive.address, ...none }
  }

  /**
   * Writes the backup status key. Rejects with a HistoryError if the cluster has been restored
   * since the last read. In that case the key is left unchanged, because the next session needs it
   * to detect the restore.
   */
  async write(next: BackupStatus, signal: AbortSignal): Promise<WriteSample> {
    const modRevision = await this.#checkHistory(signal)
    const value = Buffer.from(JSON.stringify(next))
    const { succeeded, revision } = await this.#context.client.txn(
      {
        compare: [this.#held, { key: STATUS_KEY, modRevision }],
        success: [{ put: STATUS_KEY, value }],
      },
      { signal },
    )
    if (!succeeded) {
      await this.#checkLease(signal)
      throw new Error('the backup status was not updated, because of a concurrent write to its key')
    }
    this.#known = { modRevision: revision, timeline: next.timeline }
    return toWriteSample(STATUS_KEY, revision, value)
  }

  /**
   * Rejects if this agent has lost leadership or the cluster has been restored. Does not write to
   * the cluster.
   */
  async checkHeld(signal: AbortSignal): Promise<void> {
    await this.#checkHistory(signal)
    await this.#checkLease(signal)
  }

  /** Makes the next session start a new timeline. */
  async leaveTimeline(signal: AbortSignal): Promise<void> {
    const status = await this.read(signal)
    const { timeline, revision } = status
    const parent = timeline === null ? status.parent : { timeline, revision }
    await this.write({ ...status, parent, timeline: null, revision: 0, fullRevision: 0 }, signal)
  }

  async #checkLease(signal: AbortSignal): Promise<void> {
    const { succeeded } = await this.#context.client.txn({ compare: [this.#held] }, { signal })
    if (!succeeded)
      throw new Error('this agent is no longer active: its lease expired, or a standby replaced it')
  }

  /**
   * Checks that the cluster has not been restored, and returns the status key's modification
   * revision.
   */
  async #checkHistory(signal: AbortSignal): Promise<number> {
    // Copy the expected state before the request, because a concurrent `write` call may replace it.
    const known = this.#known
    const { status, modRevision } = await fetchStatus(this.#context.client, { signal })
    if (status !== null && (status.timeline !== known.timeline || modRevision < known.modRevision))
      throw new HistoryError('diverged')
    return modRevision
  }
}
