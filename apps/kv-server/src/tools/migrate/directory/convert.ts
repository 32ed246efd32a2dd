/** Converts a stopped etcd member's data directory to Coracle's format. */
import { join } from 'node:path'
import { quoted } from '../../../base/text/quoted.ts'
import {
  etcdDatabaseLocation,
  isEtcdDataRecorded,
  recordEtcdData,
} from '../../../member/data-dir/etcd-data.ts'
import { ETCD_MEMBER, findDirectoryConflict } from '../../../member/data-dir/foreign-files.ts'
import { readFileNames } from '../../../member/data-dir/files.ts'
import { foreignAmong, howToChooseData, MEMBER_FILES } from '../../../member/data-dir/identity.ts'
import { readRestored } from '../../../member/data-dir/restored.ts'
import { copyOwnership } from '../../../member/data-dir/owner.ts'
import { type MemberFlags, resolveNewMember } from '../../snapshot/member-flags.ts'
import { restoreSnapshot } from '../../snapshot/restore.ts'
import { MigrationError } from '../operator/error.ts'
import { say } from '../operator/say.ts'
import { type EtcdDirectory, inspectDirectory } from './etcd-directory.ts'

export interface ConvertFlags extends MemberFlags {
  readonly walDir?: string
  readonly skipLogCheck: boolean
  readonly forceNewCluster: boolean
}

/**
 * Converts an etcd data directory. Coracle's files are written next to etcd's files, which are not
 * modified.
 */
export async function convertDirectory(flags: ConvertFlags): Promise<void> {
  const { text, ...member } = resolveNewMember(flags)
  const { dataDir } = member
  const etcd = await inspectDirectory(dataDir, flags.walDir)
  if (!flags.skipLogCheck) checkLog(dataDir, etcd)
  checkMembers(flags, etcd)
  const besides = await listOtherFiles(dataDir)
  const database = etcdDatabaseLocation(dataDir)
  await recordEtcdData(dataDir)
  const revision = await restoreSnapshot(database, {
    ...member,
    bumpRevision: 0,
    skipHashCheck: true,
    besides,
  })
  await copyOwnership(database, dataDir)
  if (etcd.hasV2Keys)
    say(
      'warning: clients have written keys with the v2 API. Coracle serves v3 only, so these keys were not migrated',
    )
  say(`migrated the etcd data: data-dir ${dataDir}, ${text}, revision ${revision}
${howToStart(dataDir)}. etcd's own files are in ${join(dataDir, ETCD_MEMBER)}.`)
}

function howToStart(dataDir: string): string {
  return `To start the member, run \`coracle --data-dir ${quoted(dataDir)}\` with etcd's other flags`
}

function checkLog(dataDir: string, { log, hasLog, isStopped, missingWrites }: EtcdDirectory): void {
  const remedy =
    'If etcd was killed, start it again and stop it with SIGTERM. To convert the database without the writes that are only in the WAL, add --skip-log-check'
  if (!hasLog)
    throw new MigrationError(
      `the etcd WAL is not in ${log}. If etcd ran with --wal-dir, give the same flag here; if it stopped gracefully, use --skip-log-check`,
    )
  if (missingWrites > 0)
    throw new MigrationError(
      `the etcd database in ${dataDir} may lack the last ${missingWrites} writes of the log. ${remedy}`,
    )
  if (!isStopped)
    throw new MigrationError(
      `etcd has not closed its log in ${dataDir}, and may be running. ${remedy}`,
    )
}

/**
 * Rejects a directory from a multi-member cluster unless --force-new-cluster or --initial-cluster
 * is set.
 */
function checkMembers(flags: ConvertFlags, { members }: EtcdDirectory): void {
  if (members <= 1) return
  const problem = `${flags.dataDir} holds the data of only one of ${members} members, so it may lack the cluster's latest writes. Members cannot be converted one at a time, because etcd and Coracle cannot share a cluster`
  if (flags.forceNewCluster || flags.initialCluster !== undefined) return say(`warning: ${problem}`)
  throw new MigrationError(
    `${problem}. Nothing was changed. Create every new member from one snapshot with \`coracle snapshot restore\`, or add --force-new-cluster to create a single-member cluster from this directory`,
  )
}

/**
 * Lists the non-Coracle files in the data directory. Rejects if the directory already contains data
 * from Coracle or another database.
 */
async function listOtherFiles(dataDir: string): Promise<readonly string[]> {
  const names = await readFileNames(dataDir)
  const others = names.filter((name) => !MEMBER_FILES.includes(name))
  if (others.length < names.length && readRestored(dataDir)?.isWhole !== false) {
    const advice = (await isEtcdDataRecorded(dataDir))
      ? `Nothing was changed, and etcd has not run there since. ${howToStart(dataDir)}`
      : howToChooseData(dataDir, names)
    throw new MigrationError(
      `data-dir "${dataDir}" not empty: it already contains Coracle data. ${advice}`,
    )
  }
  const reason = await findDirectoryConflict(
    dataDir,
    foreignAmong(names).filter((name) => name !== ETCD_MEMBER),
  )
  if (reason !== null) throw new MigrationError(`data directory ${dataDir} ${reason}`)
  return others
}
