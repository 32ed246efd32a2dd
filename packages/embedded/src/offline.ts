/** What an operator does with the directory of a member that is not running. */
import { type BackupInfo, type BackupSource, recoverMember, restoreBackup } from '@coracle/cluster'
import type { Recovery } from '@coracle/raft-core'
import { checkObject } from '@coracle/raft-core/checks'
import { locateLog, openKeys } from './directory.ts'

/**
 * Makes an empty directory the only member of a new cluster, with the keys of `member.backup()`. Start
 * the other members empty: they join it. Rejects with a RangeError if the backup is damaged, and with
 * `WRONG_STORAGE` if the directory has data.
 *
 * @example
 * await restoreEmbedded(createReadStream('shop.backup'), { location: './data' })
 */
export async function restoreEmbedded(
  backup: BackupSource,
  options: { readonly location: string },
): Promise<BackupInfo> {
  checkObject('options', options)
  return await restoreBackup(backup, { ...options, location: await locateLog(options.location) })
}

/**
 * After the permanent loss of a majority, makes one stopped survivor the only member. Writes that it
 * lacks are lost, even acknowledged ones. Rejects as `recoverMember` of `@coracle/cluster` does.
 */
export async function recoverEmbedded(options: { readonly location: string }): Promise<Recovery> {
  checkObject('options', options)
  const location = await locateLog(options.location)
  await using keys = openKeys(options.location)
  return await recoverMember({ ...options, location, stateMachine: keys.stateMachine })
}
