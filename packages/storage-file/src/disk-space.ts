/** Keeps track of what the files of one member wait for, so that it can tell its operator. */
import { isFull, type WaitForSpace } from './full-disk.ts'

/** @internal */
export interface DiskSpace extends WaitForSpace, Disposable {
  /** Whether a write waits for space. */
  readonly isFull: () => boolean
  /** A sentence for each shortage that lasts. */
  warnings(): readonly string[]
}

/** @internal */
export interface ShortageLog {
  began(warning: string, error: unknown): void
  ended(message: string): void
}

/**
 * Files wait until `stop` aborts, or until disposal. A shortage is logged once, however many of them wait.
 *
 * @internal
 */
export function diskSpace(log: ShortageLog, stop?: AbortSignal): DiskSpace {
  const disposed = new AbortController()
  const signal = stop === undefined ? disposed.signal : AbortSignal.any([stop, disposed.signal])
  const space = { waiting: 0, began: 'the disk is full', ended: 'the disk has space again' }
  const descriptors = {
    waiting: 0,
    began: 'the process has run out of file descriptors',
    ended: 'the process has file descriptors again',
  }
  return {
    signal,
    isFull: () => space.waiting > 0,
    warnings: () =>
      [space, descriptors].filter(({ waiting }) => waiting > 0).map(({ began }) => began),
    onFull(error) {
      const shortage = isFull(error) ? space : descriptors
      shortage.waiting += 1
      if (shortage.waiting === 1) log.began(shortage.began, error)
      return () => {
        shortage.waiting -= 1
        if (shortage.waiting === 0 && !signal.aborted) log.ended(shortage.ended)
      }
    },
    [Symbol.dispose]: () => disposed.abort(),
  }
}
