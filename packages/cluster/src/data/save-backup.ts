import type { ReadOptions } from '@coracle/raft-core'
import { checkMethods, checkString } from '@coracle/raft-core/checks'
import { saveFile } from '@coracle/storage-file/internal'

/**
 * Saves a backup of `member` to the file at `path`, and resolves once the file is durable. An
 * existing file is replaced only by a complete backup. The directory must exist, and only the owner
 * can read the file. `options` are those of `member.backup`. A symbolic link is followed, even if
 * its target does not exist yet.
 *
 * Rejects with the errors of `member.backup`, such as `UNAVAILABLE` without a quorum, and of the
 * file system, or with a RangeError if `path` is not a regular file. If the process is killed, it
 * may leave a file named `PATH.ID.part`, which you can delete.
 *
 * @example
 * await saveBackup(member, 'orders.backup')
 */
export async function saveBackup(
  member: { backup(options?: ReadOptions): AsyncIterable<Uint8Array> },
  path: string,
  options: ReadOptions = {},
): Promise<void> {
  checkMethods('member', member, ['backup'])
  checkString('path', path)
  if (path === '') throw new RangeError('path must not be empty')
  await saveFile(path, member.backup(options))
}
