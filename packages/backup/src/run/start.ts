/** Backup agent lifecycle: leader election, backup sessions and restart after failures. */
import { coordination, type Grant } from '@coracle/coordination'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import { checkMethods, checkOptionNames } from '@coracle/raft-core/checks'
import { openArchive } from '../archive/open.ts'
import { type Clock, sleepOrThrow, within } from '../base/clock.ts'
import { BackupError, describe } from '../base/error.ts'
import { alongside, untilAborted } from '../base/tasks.ts'
import { findStartPoint } from './start-point.ts'
import { type BackupOptions, resolveSettings, type AgentContext } from './options.ts'
import { isEndOfHistory, backoffMs } from './problems.ts'
import { logRetention } from './retention.ts'
import { Session } from './session.ts'
import { Standby } from './standby.ts'
import { fetchStatus, StatusKey, untilSaved } from './status.ts'

export interface RunningBackup extends AsyncDisposable {
  /**
   * Resolves when the agent stops. The value is null after `close`, or the fatal error that stopped
   * the agent (`OTHER_CLUSTER` or `WRONG_KEY`). Other errors do not stop the agent, which logs them
   * and retries indefinitely.
   */
  readonly stopped: Promise<BackupError | null>
  /**
   * Waits until all key writes made before this call are backed up. It can be called on an active
   * or standby agent, and performs one write to the cluster. Rejects if a request fails or this
   * agent has stopped.
   */
  saved(options?: Pick<CallOptions, 'signal'>): Promise<void>
  /**
   * Stops the agent. Flushes remaining writes for up to three seconds, and logs a warning if that
   * fails. Does not close the client.
   */
  close(): Promise<void>
}

const CLOSING_MS = 3_000
/** Maximum time that `close` waits for an agent to become active. */
const ELECTION_MS = 1_500
const POLL_MS = 20
const ABORT_WAIT_MS = 2_000
/**
 * Maximum delay before restarting a failed agent, as a multiple of `intervalMs`. Each restart
 * writes to the cluster twice, to join and leave the election.
 */
const MAX_RESTART_BACKOFF = 6
/**
 * The election lease lasts one backup interval, within these limits. The minimum lets an agent
 * survive a pause on a busy machine. It delays failover after a crash, but the standby then reads
 * the missed changes from the cluster's history.
 */
const MIN_LEASE_SECONDS = 10
const MAX_LEASE_SECONDS = 60

/**
 * Starts a continuous backup agent. Only one agent per cluster is active at a time. The client must
 * not use a namespace, and needs the root role if authentication is enabled.
 *
 * Resolves without contacting the cluster. Rejects with a TypeError or RangeError for an invalid
 * option or key file, or with `UNAVAILABLE` if the S3 credentials or SDK are missing.
 *
 * @example
 * await using backup = await startBackup(etcd, { to: 's3://bucket/prod' })
 */
export async function startBackup(
  client: EtcdClient,
  options: BackupOptions,
): Promise<RunningBackup> {
  checkMethods('client', client, ['txn', 'snapshot'])
  return (await prepareBackup(options))(client)
}

/**
 * Validates the options and returns a function that starts the agent. The caller can discard the
 * function without any cleanup.
 */
export async function prepareBackup(
  options: BackupOptions,
): Promise<(client: EtcdClient) => RunningBackup> {
  const settings = resolveSettings(options)
  const archive = await openArchive(options.to, options)
  return (client) => start({ ...settings, client, archive })
}

function start(context: AgentContext): RunningBackup {
  const [closing, deadline] = [new AbortController(), new AbortController()]
  const abandoned = new AbortController()
  const state: State = {
    closing: closing.signal,
    deadline: deadline.signal,
    abandon: () => abandoned.abort(),
    role: 'standby',
    statusRevision: Infinity,
  }
  logRetention(context)
  for (const message of context.archive.warnings)
    context.log({ level: 'warn', type: 'backup-location', message })
  const stopped = keepRunning(context, state)
  const ended = Promise.race([stopped, untilAborted(abandoned.signal)])
  const resign = async (): Promise<void> => {
    await ensureActiveAgent(context, state)
    closing.abort()
    await ended
  }
  let resigned: Promise<void> | undefined
  const close = async (): Promise<void> => {
    await waitAtMost(context.clock, CLOSING_MS, (resigned ??= resign()))
    deadline.abort()
    // Bound the wait, because a hung file system call cannot be aborted.
    await waitAtMost(context.clock, ABORT_WAIT_MS, ended)
  }
  const saved: RunningBackup['saved'] = async (options = {}) => {
    checkOptionNames('saved', options, ['signal'])
    return await untilSaved(context, stopped, options.signal)
  }
  return { stopped, saved, close, [Symbol.asyncDispose]: close }
}

interface State {
  readonly closing: AbortSignal
  /** Aborts when the shutdown timeout expires. */
  readonly deadline: AbortSignal
  /** Lets `close` return without waiting for the election lease to be revoked. */
  readonly abandon: () => void
  role: 'standby' | 'active' | 'stopped'
  /**
   * The revision of the backup status key when this agent joined the election. If the key has been
   * updated since, another agent is active.
   */
  statusRevision: number
}

/**
 * Waits briefly until this or another agent is active. Called at shutdown, because a short-lived
 * process might otherwise exit before its writes are backed up.
 */
async function ensureActiveAgent(
  { client, clock, log }: AgentContext,
  state: State,
): Promise<void> {
  const wait = async (signal: AbortSignal): Promise<void> => {
    while (state.role === 'standby') {
      const { status, modRevision } = await fetchStatus(client, { serializable: true, signal })
      if (modRevision > state.statusRevision && status?.problem === null) return
      await sleepOrThrow(clock, POLL_MS, signal)
    }
  }
  const failure = await within(clock, ELECTION_MS, state.deadline, wait).then(
    (isDone) => (isDone ? null : 'no active agent was found'),
    describe,
  )
  if (failure === null) return
  const message = `the latest writes may not be in the archive (${failure}); the next agent continues from the last file`
  log({ level: 'warn', type: 'backup-failing', message })
}

/**
 * Runs the agent and restarts it after failures. Between attempts, the agent leaves the election so
 * that a healthy standby can take over.
 */
async function keepRunning(context: AgentContext, state: State): Promise<BackupError | null> {
  using _ = context.archive
  const { clock, log, intervalMs } = context
  const longestPauseMs = MAX_RESTART_BACKOFF * intervalMs
  for (let failures = 0; !state.closing.aborted; failures++) {
    const begun = clock.now()
    try {
      const standBy = (signal: AbortSignal): Promise<never> =>
        new Standby(context).run(() => state.role === 'active', signal)
      await alongside([standBy], state.deadline, () => campaign(context, state))
    } catch (error) {
      if (isFinal(error)) {
        log({ level: 'error', type: 'backup-stopped', message: `no backup: ${error.message}` })
        state.role = 'stopped'
        return error
      }
      const message = state.closing.aborted
        ? 'the backup agent closed before saving all changes; the next agent continues from the last file'
        : `restarting the backup: ${describe(error)}`
      log({ level: 'warn', type: 'backup-failing', message })
    }
    if (clock.now() - begun > longestPauseMs) failures = 0
    await Promise.allSettled([
      sleepOrThrow(clock, backoffMs(failures, longestPauseMs), state.closing),
    ])
  }
  return null
}

async function campaign(context: AgentContext, state: State): Promise<void> {
  const { closing } = state
  const { client, archive, log, intervalMs } = context
  const { lead, leader } = coordination(client, {
    prefix: BACKUP_KEYS.prefix,
    ttl: Math.min(Math.max(Math.ceil(intervalMs / 1_000), MIN_LEASE_SECONDS), MAX_LEASE_SECONDS),
    // Log errors at info level during shutdown. If the lease cannot be revoked, it expires on its
    // own.
    onError: ({ message }) =>
      log(
        closing.aborted
          ? { level: 'info', type: 'backup-closing', message }
          : { level: 'warn', type: 'backup-failing', message },
      ),
  })
  const [other, before] = await Promise.allSettled([
    leader(BACKUP_KEYS.election, { signal: closing }),
    fetchStatus(client, { serializable: true, signal: closing }),
  ])
  state.statusRevision = before.status === 'fulfilled' ? before.value.modRevision : 0
  if (other.status === 'fulfilled' && other.value !== null) {
    const { value: to } = other.value
    const { status, modRevision } =
      before.status === 'fulfilled' ? before.value : { status: null, modRevision: 0 }
    // A restore brings back the old cluster's election keys, and clears the status's location.
    const isRestored = status?.to === null && other.value.token < modRevision
    const level = isRestored || to === archive.address ? 'info' : 'warn'
    const message = isRestored
      ? `the restored data contains the lease of the previous cluster's agent, for ${to}; this agent is on standby until that lease expires`
      : `another agent holds the lease for backing up to ${to}; this agent is on standby, and can take over when that lease ends`
    log({ level, type: 'backup-waiting', message, fields: { to } })
  }
  await lead(BACKUP_KEYS.election, { signal: closing, value: archive.address }, (grant) => {
    state.role = 'active'
    return work(context, grant, state).finally(() => (state.role = 'standby'))
  })
}

async function work(
  context: AgentContext,
  grant: Grant,
  { closing, deadline, abandon }: State,
): Promise<void> {
  const key = new StatusKey(context, grant)
  try {
    const startPoint = await findStartPoint(context, key, deadline)
    const { timeline, revision } = startPoint.last
    const message = `backing up to ${context.archive.address}, after revision ${revision}`
    context.log({ level: 'info', type: 'backup-working', message, fields: { timeline, revision } })
    const hasQuorum = await new Session(context, key, startPoint).run(grant.signal, deadline)
    if (!hasQuorum && closing.aborted) abandon()
  } catch (error) {
    // Try to publish the error in the backup status. If that fails, the caller still logs the
    // error.
    if (!isEndOfHistory(error)) await Promise.allSettled([publishFailure(key, error, grant.signal)])
    throw error
  }
}

async function publishFailure(key: StatusKey, error: unknown, signal: AbortSignal): Promise<void> {
  const status = await key.read(signal)
  const problem = describe(error)
  if (status.problem !== problem) await key.write({ ...status, problem }, signal)
}

async function waitAtMost(clock: Clock, ms: number, end: Promise<unknown>): Promise<void> {
  const done = new AbortController()
  await Promise.race([end, sleepOrThrow(clock, ms, done.signal)]).finally(() => done.abort())
}

function isFinal(error: unknown): error is BackupError {
  return error instanceof BackupError && ['OTHER_CLUSTER', 'WRONG_KEY'].includes(error.code)
}
