/** Instruments storage writes. */
import type { Storage } from '@coracle/raft-core'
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
  return {
    load: () => storage.load(),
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
    entries: (from, to, options) => storage.entries(from, to, options),
    compact: (position) => storage.compact(position),
    async writeSnapshot(meta, chunks, options) {
      const startedAt = now()
      await storage.writeSnapshot(meta, chunks, options)
      times.snapshotWritten((now() - startedAt) / 1_000)
    },
    dropUnfinished: () => storage.dropUnfinished(),
    readSnapshot: () => storage.readSnapshot(),
    [Symbol.asyncDispose]: () => storage[Symbol.asyncDispose](),
  }
}
