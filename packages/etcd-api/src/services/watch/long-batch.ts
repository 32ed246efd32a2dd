/**
 * Splits large batches of watch events into chunks. A single revision can change a million keys,
 * and encoding them all at once would block the event loop.
 */
import type { WatchBatch, WatchEvent } from '@coracle/kv-state-machine'

/** Batches up to this size are encoded without yielding to the event loop. */
const FEW_EVENTS = 1_000
const FEW_BYTES = 1024 * 1024
/** Chunk size limits for large batches. */
const EVENTS_PER_PART = 200
const PART_BYTES = 32 * 1024
/** An upper bound for the encoded size of an event without its keys and values. */
const OVERHEAD_BYTES = 140

/** Avoids reading `events`, which would give each watched range its own copy of the shared arrays. */
export function countEvents(batch: WatchBatch): number {
  return batch.chunks?.reduce((sum, { length }) => sum + length, 0) ?? batch.events.length
}

/** `isEncoded` reports whether these events already have one buffer. */
export function isLong(
  batch: WatchBatch,
  isEncoded: (events: WatchBatch['events']) => boolean,
): boolean {
  if (countEvents(batch) > FEW_EVENTS) return true
  const { events } = batch
  // A single event cannot be split.
  if (events.length === 1 || isEncoded(events)) return false
  let bytes = 0
  for (const event of events) bytes += estimateBytes(event)
  return bytes > FEW_BYTES
}

/** Splits a batch into chunks of at most `maxBytes`, unless a single event is larger. */
export function* splitBatch(
  batch: WatchBatch,
  maxBytes: number = Infinity,
): Generator<readonly WatchEvent[]> {
  for (const events of batch.chunks ?? [batch.events])
    yield* split(events, Math.min(PART_BYTES, maxBytes))
}

function* split(
  events: readonly WatchEvent[],
  partBytes: number,
): Generator<readonly WatchEvent[]> {
  let from = 0
  let bytes = 0
  for (const [at, event] of events.entries()) {
    const more = estimateBytes(event)
    if (at > from && (at - from === EVENTS_PER_PART || bytes + more > partBytes)) {
      yield events.slice(from, at)
      from = at
      bytes = 0
    }
    bytes += more
  }
  yield events.slice(from)
}

function estimateBytes({ kv, prevKv }: WatchEvent): number {
  const bytes = OVERHEAD_BYTES + kv.key.length + kv.value.length
  return prevKv === null ? bytes : bytes + prevKv.key.length + prevKv.value.length
}
