/** A runner: it waits for its turn, works, and begins again after each failure. */
import { coordination, type Grant } from '@coracle/coordination'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol'
import { checkMethods } from '@coracle/raft-core/checks'
import { openArchive } from '../archive/open.ts'
import { BackupError, describe } from '../base/error.ts'
import { alongside, sleep, untilAborted, within } from '../base/tasks.ts'
import { begin } from './beginning.ts'
import { type BackupOptions, resolveSettings, type Runner } from './options.ts'
import { isEndOfHistory, toPauseMs } from './problems.ts'
import { logRetention } from './retention.ts'
import { Session } from './session.ts'
import { Standby } from './standby.ts'
import { fetchStatus, StatusKey, untilSaved } from './status.ts'

export interface RunningBackup extends AsyncDisposable {
  /**
   * Resolves when the runner has ended: with null after `close`, or with the error `OTHER_CLUSTER` or
   * `WRONG_KEY`. All other failures are logged, and tried again for ever.
   */
  readonly stopped: Promise<BackupError | null>
  /**
   * Resolves when the archive has every key that was written before the call, whichever runner saves it. It
   * makes one write of its own. Rejects as the client does, or when this runner has ended.
   */
  saved(options?: Pick<CallOptions, 'signal'>): Promise<void>
  /** Saves the remaining writes within three seconds, or logs a warning. The client stays open. */
  close(): Promise<void>
}

const CLOSING_MS = 3_000
/** The part of the closing time for which a new agent may wait to be elected. */
const ELECTION_MS = 1_500
const POLL_MS = 20
const CUT_OFF_MS = 2_000
/** Each attempt joins the election and leaves it, which are two writes. */
const INTERVALS_PER_ATTEMPT = 6

/**
 * Backs a cluster up until it is closed. Of all runners of a cluster, one works at a time. With authentication,
 * the client needs the role root. It must have no namespace.
 *
 * Sends no request before it resolves. Rejects with a TypeError or RangeError for an invalid option or key
 * file, and with `UNAVAILABLE` if the credentials or the library for S3 are missing.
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
 * Makes a runner that lacks only its cluster. Until it is started, it holds nothing that must be freed.
 *
 * @internal
 */
export async function prepareBackup(
  options: BackupOptions,
): Promise<(client: EtcdClient) => RunningBackup> {
  const settings = resolveSettings(options)
  const archive = await openArchive(options.to, options)
  return (client) => start({ ...settings, client, archive })
}

function start(runner: Runner): RunningBackup {
  const [closing, cutOff] = [new AbortController(), new AbortController()]
  const abandoned = new AbortController()
  const state: State = {
    closing: closing.signal,
    cutOff: cutOff.signal,
    abandon: () => abandoned.abort(),
    role: 'standby',
    statusRevision: Infinity,
  }
  logRetention(runner)
  for (const message of runner.archive.warnings)
    runner.log({ level: 'warn', type: 'backup-location', message })
  const stopped = keepRunning(runner, state)
  const ended = Promise.race([stopped, untilAborted(abandoned.signal)])
  const resign = async (): Promise<void> => {
    await ensureActiveAgent(runner, state)
    closing.abort()
    await ended
  }
  let resigned: Promise<void> | undefined
  const close = async (): Promise<void> => {
    await waitAtMost(CLOSING_MS, (resigned ??= resign()))
    cutOff.abort()
    // Nothing aborts a call of a file system that hangs.
    await waitAtMost(CUT_OFF_MS, ended)
  }
  const saved: RunningBackup['saved'] = ({ signal } = {}) => untilSaved(runner, stopped, signal)
  return { stopped, saved, close, [Symbol.asyncDispose]: close }
}

interface State {
  readonly closing: AbortSignal
  /** Aborts when the time for closing is over. */
  readonly cutOff: AbortSignal
  /** Lets `close` return without waiting for the election lease to be revoked. */
  readonly abandon: () => void
  role: 'standby' | 'active' | 'stopped'
  /** The status key's revision when this agent joined the election. A later one comes from a live agent. */
  statusRevision: number
}

/** A process that closes right after its start has not been elected yet, so no agent would save its writes. */
async function ensureActiveAgent({ client, log }: Runner, state: State): Promise<void> {
  const wait = async (signal: AbortSignal): Promise<void> => {
    while (state.role === 'standby') {
      const { status, modRevision } = await fetchStatus(client, { serializable: true, signal })
      if (modRevision > state.statusRevision && status?.problem === null) return
      await sleep(POLL_MS, signal)
    }
  }
  const failure = await within(ELECTION_MS, state.cutOff, wait).then(
    (isDone) => (isDone ? null : 'no agent is known to be working'),
    describe,
  )
  if (failure === null) return
  const message = `the latest writes may not be in the archive (${failure}); the next agent continues from the last file`
  log({ level: 'warn', type: 'backup-failing', message })
}

/** A runner that cannot begin leaves the election meanwhile, since another may reach the archive. */
async function keepRunning(runner: Runner, state: State): Promise<BackupError | null> {
  using _ = runner.archive
  const { log, intervalMs } = runner
  const longestPauseMs = INTERVALS_PER_ATTEMPT * intervalMs
  for (let failures = 0; !state.closing.aborted; failures++) {
    const begun = performance.now()
    try {
      const standBy = (signal: AbortSignal): Promise<never> =>
        new Standby(runner).run(() => state.role === 'active', signal)
      await alongside([standBy], state.cutOff, () => campaign(runner, state))
    } catch (error) {
      if (isFinal(error)) {
        log({ level: 'error', type: 'backup-stopped', message: `no backup: ${error.message}` })
        state.role = 'stopped'
        return error
      }
      const message = state.closing.aborted
        ? 'the backup is closed before it has saved all; the next runner goes on from the last file'
        : `the backup begins again: ${describe(error)}`
      log({ level: 'warn', type: 'backup-failing', message })
    }
    if (performance.now() - begun > longestPauseMs) failures = 0
    await Promise.allSettled([sleep(toPauseMs(failures, longestPauseMs), state.closing)])
  }
  return null
}

async function campaign(runner: Runner, state: State): Promise<void> {
  const { closing } = state
  const { client, archive, log, intervalMs } = runner
  const { lead, leader } = coordination(client, {
    prefix: BACKUP_KEYS.prefix,
    // A runner that was killed is replaced within about an interval.
    ttl: Math.min(Math.max(Math.ceil(intervalMs / 1_000), 2), 60),
    // A lease that cannot be revoked during a shutdown simply expires.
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
    const level = to === archive.address ? 'info' : 'warn'
    const message = `another runner backs up to ${to}; this one waits until that ends`
    log({ level, type: 'backup-waiting', message, fields: { to } })
  }
  await lead(BACKUP_KEYS.election, { signal: closing, value: archive.address }, (grant) => {
    state.role = 'active'
    return work(runner, grant, state).finally(() => (state.role = 'standby'))
  })
}

async function work(
  runner: Runner,
  grant: Grant,
  { closing, cutOff, abandon }: State,
): Promise<void> {
  const key = new StatusKey(runner, grant)
  try {
    const beginning = await begin(runner, key, cutOff)
    const { timeline, revision } = beginning.last
    const message = `backing up to ${runner.archive.address}, after revision ${revision}`
    runner.log({ level: 'info', type: 'backup-working', message, fields: { timeline, revision } })
    const hasQuorum = await new Session(runner, key, beginning).run(grant.signal, cutOff)
    if (!hasQuorum && closing.aborted) abandon()
  } catch (error) {
    // The caller logs the error, even if the cluster rejects this write.
    if (!isEndOfHistory(error)) await Promise.allSettled([publishFailure(key, error, grant.signal)])
    throw error
  }
}

async function publishFailure(key: StatusKey, error: unknown, signal: AbortSignal): Promise<void> {
  const status = await key.read(signal)
  const problem = describe(error)
  if (status.problem !== problem) await key.write({ ...status, problem }, signal)
}

async function waitAtMost(ms: number, end: Promise<unknown>): Promise<void> {
  const done = new AbortController()
  await Promise.race([end, sleep(ms, done.signal)]).finally(() => done.abort())
}

function isFinal(error: unknown): error is BackupError {
  return error instanceof BackupError && ['OTHER_CLUSTER', 'WRONG_KEY'].includes(error.code)
}
