import { type DiskSpace, diskSpace } from '@coracle/storage-file'
import type { Log } from '@coracle/raft-core/log'

/**
 * Lets the files of a member outlast a full disk or a lack of descriptors, and logs both.
 *
 * @internal
 */
export function loggedDiskSpace(log: Log): DiskSpace {
  return diskSpace({
    began(warning, error) {
      const message = `${warning}; this member continues by itself when that has passed`
      log({ level: 'error', type: 'shortage', message, fields: { error: String(error) } })
    },
    ended: (message) => log({ level: 'info', type: 'shortage-ended', message }),
  })
}
