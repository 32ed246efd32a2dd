/** Builds the batches that watchers receive, and estimates the work of delivering them. */
import type { Chunk } from './matching.ts'
import type { WatchBatch } from './watch.ts'

/** The work that delivery does in one event-loop iteration. A unit is a watcher or an event. */
export const DELIVERY_WORK_PER_TURN = 20_000
/** A sink is expected to process a longer batch in steps. */
const MAX_DELIVERY_COST = 1_000

/** Returns a batch of these chunks, which is `previous` if that has the same events. */
export function toBatch(
  revision: number,
  chunks: readonly Chunk[],
  previous: WatchBatch | null,
): WatchBatch {
  const known = previous?.chunks
  if (chunks.length === 1) {
    const events = chunks[0] as Chunk
    return known === undefined && previous?.events === events ? previous : { revision, events }
  }
  const isSame = known?.length === chunks.length && known.every((each, at) => each === chunks[at])
  return isSame ? (previous as WatchBatch) : joinLazily(revision, chunks)
}

function joinLazily(revision: number, chunks: readonly Chunk[]): WatchBatch {
  let joined: Chunk | undefined
  const batch = {
    revision,
    get events() {
      if (joined !== undefined) return joined
      // `flat` is much slower, and the number of arguments of a call is limited.
      joined = []
      for (let at = 0; at < chunks.length; at += 10_000)
        joined = joined.concat(...chunks.slice(at, at + 10_000))
      return joined
    },
  }
  return Object.defineProperty(batch, 'chunks', { value: chunks })
}

/** Estimates the work of a sink. Sinks share the work on a batch that they receive consecutively. */
export function costOfDelivery(batch: WatchBatch, previous: WatchBatch | null): number {
  if (batch === previous) return batch.chunks?.length ?? 1
  return batch.chunks ? MAX_DELIVERY_COST : Math.min(batch.events.length, MAX_DELIVERY_COST)
}
