/** Instruments storage writes. */
import { type Storage, wrapStorage } from '@coracle/raft-core'
import type { LongSpans } from './long-spans.ts'

/** Receives the duration of each successful write, in seconds. */
export interface StorageTimes {
  appended(seconds: number, bytes: number): void
  snapshotWritten(seconds: number): void
}

export function measuredStorage(
  storage: Storage,
  times: StorageTimes & { readonly appends: LongSpans },
  now: () => number,
): Storage {
  return wrapStorage(storage, {
    append(batch) {
      const startedAt = now()
      times.appends.begin(startedAt)
      const measure = (): void => {
        const endedAt = now()
        times.appends.end(endedAt)
        let bytes = 0
        for (const { data } of batch.entries) bytes += data.byteLength
        times.appended((endedAt - startedAt) / 1_000, bytes)
      }
      const writing = storage.append(batch)
      if (writing !== undefined) return writing.then(measure)
      measure()
      return undefined
    },
    async writeSnapshot(...args) {
      const startedAt = now()
      await storage.writeSnapshot(...args)
      times.snapshotWritten((now() - startedAt) / 1_000)
    },
  })
}
