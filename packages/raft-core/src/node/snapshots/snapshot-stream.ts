/**
 * A snapshot stream consists of the data followed by a CRC-32. The checksum covers the entire
 * snapshot, including bytes from earlier interrupted transfers, so integrity is verified end to
 * end.
 */
import { checkBytes } from '../../arguments/checks.ts'
import { crc32 } from '../../codec/crc32.ts'
import { joined } from '../../codec/joined.ts'
import type { HeldSnapshot } from '../../contracts/transport.ts'
import { unlessAborted } from '../../platform/waiting.ts'
import type { Position } from '../../types.ts'

const CHECKSUM_BYTES = 4
/**
 * Chunks larger than this are split, so that the sender can track progress at a fine granularity.
 */
const MAX_CHUNK_BYTES = 256 << 10

export const NOTHING_HELD: HeldSnapshot = Object.freeze({ bytes: 0, checksum: 0 })

/** The running byte count and checksum of a stream. */
export interface Counter {
  bytes: number
  checksum: number
}

function count(counter: Counter, chunk: Uint8Array): Uint8Array {
  counter.checksum = crc32(chunk, counter.checksum)
  counter.bytes += chunk.length
  return chunk
}

/**
 * Skips the prefix that the receiver already has, and returns the rest of the snapshot. Returns
 * null if the prefix checksums differ, for example because a previous leader encoded the snapshot
 * differently.
 */
export async function skipHeld(
  chunks: AsyncIterable<Uint8Array>,
  held: HeldSnapshot,
): Promise<AsyncIterable<Uint8Array> | null> {
  const source = chunks[Symbol.asyncIterator]()
  const counter: Counter = { ...NOTHING_HELD }
  let rest = new Uint8Array(0)
  while (counter.bytes < held.bytes) {
    const next = await source.next()
    if (next.done === true) return null
    const wanted = held.bytes - counter.bytes
    count(counter, next.value.subarray(0, wanted))
    rest = new Uint8Array(next.value.subarray(wanted))
  }
  if (counter.checksum === held.checksum) return prepend(rest, source)
  await source.return?.()
  return null
}

export async function* prepend(
  first: Uint8Array,
  source: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    if (first.length > 0) yield first
    for (let next = await source.next(); next.done !== true; next = await source.next())
      yield next.value
  } finally {
    await source.return?.()
  }
}

/**
 * Requests the first chunk immediately, so that the snapshot generator starts running before more
 * commands are applied.
 */
export function prefetchFirst(
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterableIterator<Uint8Array> {
  const source = chunks[Symbol.asyncIterator]()
  const first = Promise.resolve(source.next())
  // Prevent an unhandled rejection. The error is thrown later, when the first chunk is read.
  first.catch(() => {})
  const requested = [first]
  let closing: Promise<IteratorResult<Uint8Array>> | undefined
  return {
    next: () => requested.pop() ?? source.next(),
    return: async () => (closing ??= source.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

/** Yields the chunks unchanged, and adds their lengths to `size`. */
export async function* measured(
  chunks: AsyncIterable<Uint8Array>,
  size: { bytes: number },
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    checkBytes('a chunk of a snapshot', chunk)
    size.bytes += chunk.length
    yield chunk
  }
}

/** Counts outgoing bytes, and appends their checksum to the stream. */
export async function* withChecksum(
  chunks: AsyncIterable<Uint8Array>,
  counter: Counter,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += MAX_CHUNK_BYTES)
      yield count(counter, chunk.subarray(at, at + MAX_CHUNK_BYTES))
  const checksum = new Uint8Array(CHECKSUM_BYTES)
  new DataView(checksum.buffer).setUint32(0, counter.checksum, true)
  yield checksum
}

/**
 * Yields the snapshot data and verifies the trailing checksum. On a mismatch, throws and resets
 * `counter`, so that the next transfer starts from the beginning.
 */
export async function* verified(
  chunks: AsyncIterable<Uint8Array>,
  counter: Counter,
  corrupt = (): Error => new Error('checksum mismatch: the received snapshot is corrupted'),
): AsyncGenerator<Uint8Array> {
  // Hold back the last few bytes, because they may turn out to be the trailing checksum.
  let kept = new Uint8Array(0)
  for await (const chunk of chunks) {
    const isShort = chunk.length < CHECKSUM_BYTES
    if (!isShort && kept.length > 0) yield count(counter, kept)
    const all = isShort ? joined([kept, chunk]) : chunk
    const end = Math.max(0, all.length - CHECKSUM_BYTES)
    kept = Uint8Array.from(all.subarray(end))
    if (end > 0) yield count(counter, all.subarray(0, end))
  }
  const isIntact =
    kept.length === CHECKSUM_BYTES &&
    new DataView(kept.buffer).getUint32(0, true) === counter.checksum
  if (isIntact) return
  Object.assign(counter, NOTHING_HELD)
  throw corrupt()
}

export interface WatchedStream {
  readonly chunks: AsyncIterable<Uint8Array>
  readonly hasFailed: () => boolean
  /** Releases the source, even if it was not read to the end. */
  readonly close: () => void
}

/**
 * Wraps a stream and records whether reading it failed. This lets the caller distinguish read
 * errors from write errors. Aborting the signal interrupts a blocked read.
 */
export function watchFailure(
  source: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): WatchedStream {
  let failed = false
  let isTaken = false
  async function* watched(): AsyncGenerator<Uint8Array> {
    isTaken = true
    const iterator = source[Symbol.asyncIterator]()
    try {
      for (;;) {
        const { value, done } = await unlessAborted(iterator.next(), signal)
        if (done === true) return
        yield value
      }
    } catch (error) {
      failed = true
      throw error
    } finally {
      closeIterator(iterator)
    }
  }
  const chunks = watched()
  return {
    chunks,
    hasFailed: () => failed,
    close: () => {
      closeIterator(chunks)
      // If the stream was never read, the `finally` block above does not run, so close the source
      // here.
      if (!isTaken) closeIterator(source[Symbol.asyncIterator]())
      isTaken = true
    },
  }
}

/** Passes read errors to `fail`. Unlike a generator, it also closes a source that was never read. */
export function catching(
  chunks: AsyncIterable<Uint8Array>,
  fail: (error: unknown) => never,
): AsyncIterable<Uint8Array> {
  return {
    [Symbol.asyncIterator]() {
      const source = chunks[Symbol.asyncIterator]()
      return {
        next: () => Promise.resolve(source.next()).catch(fail),
        return: async () => source.return?.() ?? { done: true, value: undefined },
      }
    },
  }
}

/** Closes the iterator without waiting, because the source may hang. */
export function closeIterator(iterator: AsyncIterator<Uint8Array>): void {
  iterator.return?.().catch(() => {})
}

/**
 * Yields the chunks, and throws if the signal aborts. This keeps a large snapshot from delaying
 * shutdown.
 */
export async function* untilAborted(
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    yield chunk
  }
}

export function isSame(a: Position, b: Position): boolean {
  return a.index === b.index && a.term === b.term
}
