/**
 * Disk-full handling. The member rejects puts, keeps serving reads and recovers once space is
 * freed.
 */
import { diskSpace, type DiskSpace } from '@coracle/storage-file/internal'
import type { Log } from '../../base/log/log.ts'

/**
 * Creates a disk space monitor that logs state changes. Blocked writes are cancelled when `stop`
 * aborts or the monitor is disposed.
 */
export function loggedDiskSpace(dataDir: string, log: Log, stop: AbortSignal): DiskSpace {
  const space = diskSpace(
    {
      began(warning, error) {
        const effect = space.isFull()
          ? 'rejects puts until there is space'
          : 'waits for a free file descriptor'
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
