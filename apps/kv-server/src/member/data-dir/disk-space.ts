/** A member with a full disk rejects puts, serves reads, and continues when there is space. */
import { type DiskSpace, diskSpace } from '@coracle/storage-file'
import type { Log } from '../../base/log/log.ts'

/** Writes wait until `stop` aborts, or until disposal. */
export function loggedDiskSpace(dataDir: string, log: Log, stop: AbortSignal): DiskSpace {
  const space = diskSpace(
    {
      began(warning, error) {
        const effect = space.isFull() ? 'rejects puts until there is space' : 'waits for one'
        log.error(
          { 'data-dir': dataDir, error: String(error) },
          `${warning}; this member ${effect}`,
        )
      },
      ended: (message) => log.info(message),
    },
    stop,
  )
  return space
}
