/** What an operator does with the directory of a member that is not running. */
import {
  type BackupState,
  type MomentOptions,
  openBackup,
  spool,
  toFirstContents,
} from '@coracle/backup'
import {
  type BackupInfo,
  type BackupSource,
  checkBumps,
  checkEmpty,
  raiseRevision,
  recoverMember,
  type RestoreOptions,
  restoreSnapshot,
  unpackBackup,
} from '@coracle/cluster'
import { encodeSnapshot, type KvContents } from '@coracle/kv-state-machine'
import { type Recovery, systemEnvironment } from '@coracle/raft-core'
import { checkObject } from '@coracle/raft-core/checks'
import { fileStorage, isFileStorage } from '@coracle/storage-file'
import { openBackupFile } from './backups/file.ts'
import { skipRevisions } from './backups/skip-revisions.ts'
import { locateLog, openKeys, resolveLocation } from './directory.ts'

export interface RecoverEmbeddedOptions {
  readonly location: string
  /**
   * Added to the revision, up to which the history then counts as compacted; 0 keeps both. By default
   * the revision is taken from the time of day, so that it exceeds all that were lost.
   */
  readonly bumpRevision?: number
}

export interface RestoreEmbeddedOptions
  extends RecoverEmbeddedOptions, Pick<RestoreOptions, 'bumpTerm'> {}

export interface RestoreEmbeddedAtOptions extends RestoreEmbeddedOptions, MomentOptions {}

export type RestoredMoment = Pick<BackupState, 'moment' | 'warnings'>

/** For a snapshot of a server, which names neither its cluster nor a place in the log. */
const NO_INFO: BackupInfo = { name: '', clusterId: 0, term: 1, index: 1 }
/** A revision that was raised is far beyond any log. */
const MAX_FIRST_INDEX = 1_000_000_000

/**
 * Makes an empty directory the only member of a new cluster, with a higher term and revision. Start the
 * other members empty: they join it. The backup is that of `member.backup()`, or a snapshot of a server
 * or of etcd.
 *
 * Rejects with a RangeError if the backup is damaged or of another state machine, and with
 * `WRONG_STORAGE` if the directory has data. It restores nothing then.
 *
 * @example
 * await restoreEmbedded(createReadStream('shop.backup'), { location: './data' })
 */
export async function restoreEmbedded(
  backup: BackupSource,
  options: RestoreEmbeddedOptions,
): Promise<BackupInfo> {
  checkObject('options', options)
  const { bumpRevision, ...others } = options
  checkBumps({ bumpRevision, bumpTerm: others.bumpTerm })
  const directory = resolveLocation(options.location)
  await using source = await unpackBackup(backup)
  const location = await locateEmptyLog(directory)
  await using copy = await spool(source, directory)
  const file = await openBackupFile(copy)
  if (file.digest !== 'present')
    throw new RangeError('the backup is damaged: it ends too early, or has no checksum')
  await file.checkDigest()
  const saved = await file.contents()
  const contents = toFirstContents(
    saved,
    raiseRevision(saved.revision, bumpRevision, systemEnvironment()),
  )
  const last = file.info ?? toInfo(saved)
  await restoreSnapshot(last, encodeSnapshot(contents), { ...others, location })
  return file.info ?? NO_INFO
}

/**
 * Like {@link restoreEmbedded}, from the archive of a continuous backup: the state at a time, at a revision, or
 * the latest. Rejects with a {@link BackupError} if the archive does not have that state whole.
 *
 * @example
 * await restoreEmbeddedAt({ from: 's3://bucket/shop', at: new Date('2026-12-24T17:59Z'), location: './data' })
 */
export async function restoreEmbeddedAt(
  options: RestoreEmbeddedAtOptions,
): Promise<RestoredMoment> {
  checkObject('options', options)
  const { location: given, bumpRevision, bumpTerm, ...source } = options
  checkBumps({ bumpRevision, bumpTerm })
  const directory = resolveLocation(given)
  const location = await locateEmptyLog(directory)
  await using state = await openBackup({ ...source, scratch: source.scratch ?? directory })
  const first = state.toFirstContents({ bumpRevision })
  // The clock also exceeds the revisions of an earlier restore that was never backed up.
  const revision = raiseRevision(
    first.revision,
    bumpRevision === undefined ? undefined : 0,
    systemEnvironment(),
  )
  const chunks = encodeSnapshot(toFirstContents(first, revision))
  await restoreSnapshot(toInfo(state.contents), chunks, {
    location,
    ...(bumpTerm !== undefined && { bumpTerm }),
  })
  return { moment: state.moment, warnings: state.warnings }
}

/**
 * After the permanent loss of a majority, makes one stopped survivor the only member, with a higher term
 * and revision. Writes that it lacks are lost, even acknowledged ones. Rejects as `recoverMember` of
 * `@coracle/cluster` does. If it is interrupted, call it again.
 */
export async function recoverEmbedded(options: RecoverEmbeddedOptions): Promise<Recovery> {
  checkObject('options', options)
  const { bumpRevision, ...others } = options
  checkBumps({ bumpRevision })
  const directory = resolveLocation(options.location)
  const location = await locateLog(directory)
  const recover = async (): Promise<Recovery> => {
    await using keys = openKeys(directory)
    return await recoverMember({ ...others, location, stateMachine: keys.stateMachine })
  }
  const recovery = await recover()
  if (bumpRevision === 0) return recovery
  await using keys = openKeys(directory)
  await using log = fileStorage({ location })
  await skipRevisions(log, keys.stateMachine, recovery, (revision) =>
    raiseRevision(revision, bumpRevision, systemEnvironment()),
  )
  return recovery
}

/** Refuses before a copy of the backup takes the space of a member that may be running. */
async function locateEmptyLog(directory: string): Promise<string> {
  const location = await locateLog(directory)
  if (await isFileStorage(location)) await checkEmpty({ location })
  return location
}

/** Members compare the lengths of their logs, and each revision has taken an entry. */
function toInfo({ revision }: KvContents): BackupInfo {
  return { ...NO_INFO, index: Math.min(revision, MAX_FIRST_INDEX) }
}
