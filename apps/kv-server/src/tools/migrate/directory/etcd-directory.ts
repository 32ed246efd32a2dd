/** Inspects an etcd data directory. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type BoltBucket, type BoltEntry, openBolt } from '@coracle/bolt-file'
import { appliedIndexOf, type EtcdDatabaseFile } from '@coracle/etcd-api/internal'
import { etcdDatabaseLocation } from '../../../member/data-dir/etcd-data.ts'
import { ETCD_MEMBER } from '../../../member/data-dir/foreign-files.ts'
import { MigrationError } from '../operator/error.ts'
import { entriesAfter, type Entry, isLogClosed, lastSnapshot } from './etcd-log.ts'

export interface EtcdDirectory {
  /** Path of the WAL directory, which may not exist. */
  readonly log: string
  readonly hasLog: boolean
  /**
   * Whether etcd is known to be stopped. False if that cannot be confirmed, for example because
   * etcd runs in another container.
   */
  readonly isStopped: boolean
  /**
   * Number of WAL writes that may be missing from the database. etcd would replay them on restart.
   */
  readonly missingWrites: number
  /** Number of cluster members. */
  readonly members: number
  readonly hasV2Keys: boolean
}

/**
 * Inspects an etcd data directory. Rejects with a {@link MigrationError} if it has no database or
 * etcd is still running.
 */
export async function inspectDirectory(dataDir: string, walDir?: string): Promise<EtcdDirectory> {
  const path = etcdDatabaseLocation(dataDir)
  if (!existsSync(path)) throw new MigrationError(`${dataDir} contains no etcd data: no ${path}`)
  await using source = await open(path)
  const lock = await probeLock(source)
  if (lock === 'held')
    throw new MigrationError(`etcd is running in ${dataDir}: stop it first, or use --from`)
  const database = { source, sizeBytes: (await source.stat()).size }
  const applied = await appliedIndexOf(database)
  const snapshot = await lastSnapshot(dirname(path))
  const log = walDir ?? join(dataDir, ETCD_MEMBER, 'wal')
  const hasLog = existsSync(log)
  const isClosed = hasLog && (await isLogClosed(log))
  const entries = hasLog ? await entriesAfter(Math.min(applied, snapshot?.index ?? 0), log) : []
  // Find WAL entries that were not applied to the database. Before etcd 3.5, no-op writes do not
  // advance the applied index, so they look unapplied. To avoid false positives after a clean
  // shutdown, count only unconditional puts.
  const isMissing = ({ index, type }: Entry): boolean =>
    index > applied && (type === 'put' || (type === 'write' && !isClosed))
  // Count only members that also appear in the Raft state. Before etcd 3.5, a restored database
  // still lists the members of the original cluster.
  const isMember = (id: bigint): boolean =>
    snapshot === null ||
    snapshot.members.includes(id) ||
    entries.some((entry) => entry.type === 'membership' && entry.members.includes(id))
  return {
    log,
    hasLog,
    isStopped: isClosed || lock === 'free',
    missingWrites: entries.filter(isMissing).length,
    members: (await readMemberIds(database)).filter(isMember).length,
    hasV2Keys: snapshot?.hasV2Keys === true || entries.some(({ type }) => type === 'v2-write'),
  }
}

/**
 * Checks whether etcd holds the lock on its database file. Node.js has no flock(2) binding, so this
 * runs the `flock` command. If the command is unavailable, reads /proc/locks, which does not show
 * locks held in other containers.
 */
async function probeLock(file: FileHandle): Promise<'held' | 'free' | 'unknown'> {
  const { status } = spawnSync('flock', ['-n', '-s', '0'], { stdio: [file.fd, 'ignore', 'ignore'] })
  if (status === 0) return 'free'
  if (status === 1) return 'held'
  if (!existsSync('/proc/locks')) return 'unknown'
  const { ino } = await file.stat()
  return (await readFile('/proc/locks', 'utf8')).includes(`:${ino} `) ? 'held' : 'unknown'
}

async function readMemberIds(database: EtcdDatabaseFile): Promise<readonly bigint[]> {
  const decodeKey = ({ key }: BoltEntry): string => Buffer.from(key).toString()
  const { root } = await openBolt(database.source, { sizeBytes: database.sizeBytes })
  const members = (await readEntries(root)).find((entry) => decodeKey(entry) === 'members')?.bucket
  return members ? (await readEntries(members)).map((entry) => BigInt(`0x${decodeKey(entry)}`)) : []
}

async function readEntries(bucket: BoltBucket): Promise<readonly BoltEntry[]> {
  const entries: BoltEntry[] = []
  for await (const some of bucket.entries()) entries.push(...some)
  return entries
}
