/** Backup agent options and shared context. */
import type { EtcdClient } from '@coracle/etcd-client'
import { checkInteger, checkOptional } from '@coracle/raft-core/checks'
import { guardLog } from '@coracle/raft-core/internal'
import { consoleLog, type Log } from '@coracle/raft-core/log'
import type { Archive } from '../archive/archive.ts'
import {
  type ArchiveOptions,
  checkArchiveOptions,
  resolvePlatform,
  resolveScratch,
} from '../archive/open.ts'
import type { Clock } from '../base/clock.ts'

export interface BackupOptions extends ArchiveOptions {
  /**
   * The archive location: a directory or `s3://BUCKET/PREFIX`. All agents of a cluster must use the
   * same location.
   */
  readonly to: string
  /** Retention period in milliseconds, or Infinity. Default: 14 days. */
  readonly keepMs?: number | undefined
  /**
   * Interval between incremental backups, in milliseconds. The range is 10 ms to one hour. Default:
   * 5,000.
   */
  readonly intervalMs?: number | undefined
  /**
   * Interval between full backups, in milliseconds. No backup is taken if nothing has changed. A
   * backup is taken early if the accumulated changes are larger than the last full backup. Default:
   * one day or half of `keepMs`, whichever is less.
   */
  readonly fullIntervalMs?: number | undefined
  /**
   * Interval between archive verifications, from 10 ms to one minute. Default: 12 times
   * `intervalMs`, clamped to between one second and one minute.
   */
  readonly verifyIntervalMs?: number | undefined
  /** Receives `backup-*` log events. By default, warnings and errors are printed. */
  readonly log?: Log | undefined
}

export interface Settings {
  readonly keepMs: number
  readonly intervalMs: number
  readonly fullIntervalMs: number
  readonly verifyIntervalMs: number
  /** Identifies this agent in heartbeats. */
  readonly agent: string
  readonly scratch: string
  readonly log: Log
  /** Returns the wall-clock time in Unix milliseconds. */
  readonly now: () => number
  readonly clock: Clock
  /** The buffer size that triggers a flush. Default: 4 MiB. */
  readonly fileBytes?: number
}

export interface AgentContext extends Settings {
  readonly client: EtcdClient
  readonly archive: Archive
}

const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** Throws a TypeError or RangeError for invalid options. */
export function resolveSettings(options: BackupOptions): Settings {
  checkArchiveOptions(options, [
    'to',
    'keepMs',
    'intervalMs',
    'fullIntervalMs',
    'verifyIntervalMs',
    'log',
  ])
  checkOptional(options, { log: 'function' })
  const { keepMs = 14 * DAY_MS, intervalMs = 5_000, log = consoleLog } = options
  if (keepMs !== Infinity) checkInteger('keepMs', keepMs, 1)
  const { fullIntervalMs = Math.min(DAY_MS, Math.ceil(keepMs / 2)) } = options
  checkInteger('fullIntervalMs', fullIntervalMs, 1)
  checkInteger('intervalMs', intervalMs, 10)
  if (intervalMs > HOUR_MS)
    throw new RangeError(`intervalMs must be at most one hour, not ${intervalMs} ms`)
  const { verifyIntervalMs = Math.min(Math.max(12 * intervalMs, 1_000), MINUTE_MS) } = options
  checkInteger('verifyIntervalMs', verifyIntervalMs, 10)
  if (verifyIntervalMs > MINUTE_MS)
    throw new RangeError(`verifyIntervalMs must be at most one minute, not ${verifyIntervalMs} ms`)
  const scratch = resolveScratch(options)
  const platform = resolvePlatform(options)
  return {
    ...platform.bufferSizes,
    keepMs,
    intervalMs,
    fullIntervalMs,
    verifyIntervalMs,
    agent: platform.randomHex(16),
    scratch,
    log: guardLog(log),
    now: platform.clock.timeOfDay,
    clock: platform.clock,
  }
}
