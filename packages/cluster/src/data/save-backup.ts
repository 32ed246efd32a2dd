import { randomUUID } from 'node:crypto'
import { realpath, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { ReadOptions } from '@coracle/raft-core'
import { checkMethods, checkString } from '@coracle/raft-core/checks'
import { replaceFile } from '@coracle/storage-file'

/**
 * Saves a backup of `member` to the file at `path`, and resolves once the file is durable. An
 * existing file is replaced only by a complete backup. The directory must exist, and only the owner
 * can read the file. `options` are those of `member.backup`.
 *
 * Rejects with the errors of `member.backup`, such as `UNAVAILABLE` without a quorum, and of the
 * file system. If the process is killed, it may leave a file named `PATH.ID.part`, which you can
 * delete.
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
  // Replace the target of a symbolic link, which may be on a volume that is kept elsewhere.
  const file = await realpath(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return resolve(path)
    throw error
  })
  // The name is unique, because calls from a timer can overlap.
  const temporary = `${file}.${randomUUID()}.part`
  try {
    await replaceFile(file, member.backup(options), { fsync: true, temporary })
  } catch (error) {
    // A failed cleanup must not hide the cause.
    await Promise.allSettled([rm(temporary, { force: true })])
    throw error
  }
}
