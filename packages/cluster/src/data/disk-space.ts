import type { Log } from '@coracle/raft-core/log'
import { diskSpace, type DiskSpace } from '@coracle/storage-file/internal'

/**
 * Creates a `DiskSpace` that pauses writes and logs an error when the disk is full or the process
 * runs out of file descriptors.
 */
export function loggedDiskSpace(log: Log): DiskSpace {
  return diskSpace({
    began(warning, error) {
      const message = `${warning}; this member resumes automatically once the condition clears`
      log({ level: 'error', type: 'shortage', message, fields: { error: String(error) } })
    },
    ended: (message) => log({ level: 'info', type: 'shortage-ended', message }),
  })
}
