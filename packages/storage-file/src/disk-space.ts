/** Tracks disk space and file descriptor exhaustion so that it can be reported to the operator. */
import { AbortScope, isDiskFull } from '@coracle/raft-core/internal'
import type { WaitForSpace } from './full-disk.ts'

export interface DiskSpace extends WaitForSpace, Disposable {
  /** Whether any write is waiting for disk space. */
  readonly isFull: () => boolean
  /** Returns a warning for each resource that is currently exhausted. */
  warnings(): readonly string[]
}

export interface ShortageLog {
  began(warning: string, error: unknown): void
  ended(message: string): void
}

/**
 * Creates a policy under which writes wait for resources until `stop` aborts or the policy is
 * disposed. Each outage is logged once, regardless of how many writes are blocked.
 */
export function diskSpace(log: ShortageLog, stop?: AbortSignal): DiskSpace {
  const scope = new AbortScope(stop)
  const { signal } = scope
  const space = { waiting: 0, began: 'the disk is full', ended: 'the disk has space again' }
  const descriptors = {
    waiting: 0,
    began: 'the process has run out of file descriptors',
    ended: 'file descriptors are available again',
  }
  return {
    signal,
    isFull: () => space.waiting > 0,
    warnings: () =>
      [space, descriptors].filter(({ waiting }) => waiting > 0).map(({ began }) => began),
    onFull(error) {
      const shortage = isDiskFull(error) ? space : descriptors
      shortage.waiting += 1
      if (shortage.waiting === 1) log.began(shortage.began, error)
      return () => {
        shortage.waiting -= 1
        if (shortage.waiting === 0 && !signal.aborted) log.ended(shortage.ended)
      }
    },
    [Symbol.dispose]: () => scope.abort(),
  }
}
