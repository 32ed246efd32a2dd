/** The options of a runner, and what its parts share. */
import { randomUUID } from 'node:crypto'
import type { EtcdClient } from '@coracle/etcd-client'
import { checkInteger, checkOptional } from '@coracle/raft-core/checks'
import { consoleLog, guardLog, type Log } from '@coracle/raft-core/log'
import type { Archive } from '../archive/archive.ts'
import { type ArchiveOptions, checkArchiveOptions, resolveScratch } from '../archive/open.ts'

export interface BackupOptions extends ArchiveOptions {
  /** A directory, or `s3://BUCKET/PREFIX`. It is the same for all runners of a cluster. */
  readonly to: string
  /** How far back a restore can go, in milliseconds, or Infinity. Default: 14 days. */
  readonly keepMs?: number | undefined
  /** The time between two files of changes, from 10 ms to an hour. Default 5,000. */
  readonly intervalMs?: number | undefined
  /**
   * The time between two full backups of a cluster that changes, in milliseconds. One is taken sooner if the
   * changes outgrow it. Default: a day, or half of `keepMs` if that is less.
   */
  readonly fullIntervalMs?: number | undefined
  /**
   * The time between two verifications of the archive, from 10 ms to a minute. Default: 12 times `intervalMs`,
   * but at least a second and at most a minute.
   */
  readonly verifyIntervalMs?: number | undefined
  /** Receives the events whose types begin with `backup-`. Default: prints warnings and errors. */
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
  /** The time of day, in milliseconds since 1970. */
  readonly now: () => number
}

export interface Runner extends Settings {
  readonly client: EtcdClient
  readonly archive: Archive
}

const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** Throws a TypeError or RangeError. */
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
  if (intervalMs > HOUR_MS) throw new RangeError(`intervalMs is ${intervalMs}, more than an hour`)
  const { verifyIntervalMs = Math.min(Math.max(12 * intervalMs, 1_000), MINUTE_MS) } = options
  checkInteger('verifyIntervalMs', verifyIntervalMs, 10)
  if (verifyIntervalMs > MINUTE_MS)
    throw new RangeError(`verifyIntervalMs is ${verifyIntervalMs}, more than a minute`)
  const scratch = resolveScratch(options)
  return {
    keepMs,
    intervalMs,
    fullIntervalMs,
    verifyIntervalMs,
    agent: randomUUID(),
    scratch,
    log: guardLog(log),
    now: Date.now,
  }
}
