/** A runner: it waits for its turn, works, and begins again after each failure. */
import { coordination, type Grant } from '@coracle/coordination'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol'
import { checkMethods } from '@coracle/raft-core/checks'
import { openArchive } from '../archive/open.ts'
import { BackupError, describe } from '../base/error.ts'
import { sleep } from '../base/tasks.ts'
import { begin } from './beginning.ts'
import { type BackupOptions, resolveSettings, type Runner } from './options.ts'
import { isEndOfHistory, toPauseMs } from './problems.ts'
import { Session } from './session.ts'
import { StatusKey, untilSaved } from './status.ts'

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
  /** Saves what is left, for up to three seconds, and lets the next runner work. The client stays open. */
  close(): Promise<void>
}

const CLOSING_MS = 3_000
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
  const stopped = keepRunning(runner, { closing: closing.signal, cutOff: cutOff.signal })
  const close = async (): Promise<void> => {
    closing.abort()
    await waitAtMost(CLOSING_MS, stopped)
    cutOff.abort()
    // Nothing aborts a call of a file system that hangs.
    await waitAtMost(CUT_OFF_MS, stopped)
  }
  const saved: RunningBackup['saved'] = ({ signal } = {}) => untilSaved(runner, stopped, signal)
  return { stopped, saved, close, [Symbol.asyncDispose]: close }
}

interface Signals {
  readonly closing: AbortSignal
  /** Aborts when the time for closing is over. */
  readonly cutOff: AbortSignal
}

/** A runner that cannot begin leaves the election meanwhile, since another may reach the archive. */
async function keepRunning(runner: Runner, signals: Signals): Promise<BackupError | null> {
  using _ = runner.archive
  const { log, intervalMs } = runner
  const longestPauseMs = INTERVALS_PER_ATTEMPT * intervalMs
  for (let failures = 0; !signals.closing.aborted; failures++) {
    const begun = performance.now()
    try {
      await campaign(runner, signals)
    } catch (error) {
      if (isFinal(error)) {
        log({ level: 'error', type: 'backup-stopped', message: `no backup: ${error.message}` })
        return error
      }
      const message = signals.closing.aborted
        ? 'the backup is closed before it has saved all; the next runner goes on from the last file'
        : `the backup begins again: ${describe(error)}`
      log({ level: 'warn', type: 'backup-failing', message })
    }
    if (performance.now() - begun > longestPauseMs) failures = 0
    await Promise.allSettled([sleep(toPauseMs(failures, longestPauseMs), signals.closing)])
  }
  return null
}

async function campaign(runner: Runner, { closing, cutOff }: Signals): Promise<void> {
  const { client, archive, log, intervalMs } = runner
  const { lead, leader } = coordination(client, {
    prefix: BACKUP_KEYS.prefix,
    // A runner that was killed is replaced within about an interval.
    ttl: Math.min(Math.max(Math.ceil(intervalMs / 1_000), 2), 60),
    onError: ({ message }) => log({ level: 'warn', type: 'backup-failing', message }),
  })
  const [other] = await Promise.allSettled([leader(BACKUP_KEYS.election, { signal: closing })])
  if (other.status === 'fulfilled' && other.value !== null) {
    const { value: to } = other.value
    const level = to === archive.address ? 'info' : 'warn'
    const message = `another runner backs up to ${to}; this one waits until that ends`
    log({ level, type: 'backup-waiting', message, fields: { to } })
  }
  await lead(BACKUP_KEYS.election, { signal: closing, value: archive.address }, (grant) =>
    work(runner, grant, cutOff),
  )
}

async function work(runner: Runner, grant: Grant, cutOff: AbortSignal): Promise<void> {
  const key = new StatusKey(runner, grant.held)
  const beginning = await begin(runner, key, cutOff).catch(async (error: unknown) => {
    // The error is logged in any case, also if the cluster does not take it.
    if (!isEndOfHistory(error)) await Promise.allSettled([publishFailure(key, error, grant.signal)])
    throw error
  })
  const { timeline, revision } = beginning.last
  const message = `backing up to ${runner.archive.address}, after revision ${revision}`
  runner.log({ level: 'info', type: 'backup-working', message, fields: { timeline, revision } })
  await new Session(runner, key, beginning).run(grant.signal, cutOff)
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
