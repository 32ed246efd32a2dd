/** A member with a full disk rejects puts, serves reads, and continues when there is space. */
import type { WaitForSpace } from '@coracle/storage-file'
import type { Log } from '../../base/log/log.ts'

export interface DiskSpace extends WaitForSpace, Disposable {
  /** Whether a write waits for space. */
  readonly isFull: () => boolean
}

/** Writes wait until `stop` aborts, or until disposal. */
export function diskSpace(dataDir: string, log: Log, stop: AbortSignal): DiskSpace {
  const disposed = new AbortController()
  const signal = AbortSignal.any([stop, disposed.signal])
  let waiting = 0
  return {
    signal,
    isFull: () => waiting > 0,
    onFull(error) {
      waiting += 1
      if (waiting === 1)
        log.error(
          { 'data-dir': dataDir, error: String(error) },
          'the disk is full; this member rejects puts until there is space',
        )
      return () => {
        waiting -= 1
        if (waiting === 0 && !signal.aborted) log.info('the disk has space again')
      }
    },
    [Symbol.dispose]: () => disposed.abort(),
  }
}
