/** What the files in a data directory of etcd tell about it. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type BoltBucket, type BoltEntry, openBolt } from '@coracle/bolt-file'
import { appliedIndexOf, type EtcdDatabaseFile } from '@coracle/etcd-api'
import { etcdDatabaseLocation } from '../../../member/data-dir/etcd-data.ts'
import { ETCD_MEMBER } from '../../../member/data-dir/foreign-files.ts'
import { MigrationError } from '../operator/error.ts'
import { entriesAfter, type Entry, isLogClosed, lastSnapshot } from './etcd-log.ts'

export interface EtcdDirectory {
  /** The path of the log, and whether it is there. */
  readonly log: string
  readonly hasLog: boolean
  /** False if etcd may be running in another container. */
  readonly isStopped: boolean
  /** The number of requests in the log that the database may lack: etcd applies them at its next start. */
  readonly missingWrites: number
  /** The size of the cluster. */
  readonly members: number
  readonly hasV2Keys: boolean
}

/** Rejects with a {@link MigrationError} if there is no database, or if etcd is running. */
export async function inspectDirectory(dataDir: string, walDir?: string): Promise<EtcdDirectory> {
  const path = etcdDatabaseLocation(dataDir)
  if (!existsSync(path)) throw new MigrationError(`${dataDir} contains no data of etcd: no ${path}`)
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
  // Before 3.5, the applied index stays behind requests that change no key.
  const isMissing = ({ index, type }: Entry): boolean =>
    index > applied && (type === 'put' || (type === 'write' && !isClosed))
  // Before 3.5, a restored database also lists the members of the cluster that it came from.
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
 * bbolt holds flock(2) on its file, which Node cannot call. The program `flock` can, and Linux lists the locks
 * of the same pid namespace.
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
  const { root } = await openBolt(database.source, database)
  const members = (await readEntries(root)).find((entry) => decodeKey(entry) === 'members')?.bucket
  return members ? (await readEntries(members)).map((entry) => BigInt(`0x${decodeKey(entry)}`)) : []
}

async function readEntries(bucket: BoltBucket): Promise<readonly BoltEntry[]> {
  const entries: BoltEntry[] = []
  for await (const some of bucket.entries()) entries.push(...some)
  return entries
}
