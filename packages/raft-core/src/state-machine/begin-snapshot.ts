import { wrongType } from '../arguments/checks.ts'
import { isBytes } from '../arguments/type-of.ts'
import type { StateMachine } from '../contracts/state-machine.ts'
import { brandClass } from '../platform/package-instances.ts'

/** `snapshot` returned the wrong type. Unlike a failed read, this is never temporary. */
export class SnapshotTypeError extends TypeError {
  static {
    brandClass(this, 'SnapshotTypeError')
  }
}

export interface BegunSnapshot {
  readonly chunks: AsyncIterable<Uint8Array>
  /**
   * True if the chunks are read from the live state rather than from a copy. If so, the node must
   * not apply commands until all chunks have been read.
   */
  readonly isLive: boolean
}

/**
 * Calls the state machine's `snapshot` method, and reports whether commands must be paused while
 * the chunks are read (`isLive`). Use this function to snapshot a state machine outside a node.
 *
 * `isLive` is true if `snapshot` is a generator function, because a generator reads the state
 * lazily. It is also true if `snapshot` returns bytes, a synchronous iterable or a promise.
 */
export function beginSnapshot(machine: {
  readonly snapshot: StateMachine['snapshot']
}): BegunSnapshot {
  const result = machine.snapshot()
  const isGenerator = Reflect.get(machine.snapshot, Symbol.toStringTag) === 'AsyncGeneratorFunction'
  if (!isGenerator && Symbol.asyncIterator in Object(result))
    return { chunks: result, isLive: false }
  const pending = Promise.resolve(result)
  // Prevent an unhandled rejection. The error is thrown later, when the chunks are read.
  pending.catch(() => {})
  return { chunks: copiedChunks(pending), isLive: true }
}

/**
 * Copies each chunk, because the state machine may modify a buffer while the storage is still using
 * it.
 */
async function* copiedChunks(
  pending: Promise<AsyncIterable<Uint8Array> | Iterable<Uint8Array> | Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const result = await pending
  if (!(Symbol.asyncIterator in Object(result) || Symbol.iterator in Object(result)))
    throw invalid('the result of snapshot()', 'an iterable of Uint8Array', result)
  for await (const chunk of ArrayBuffer.isView(result) ? [result] : result) {
    if (!isBytes(chunk)) throw invalid('a chunk of a snapshot', 'a Uint8Array', chunk)
    yield new Uint8Array(chunk)
  }
}

function invalid(name: string, expected: string, value: unknown): SnapshotTypeError {
  return new SnapshotTypeError(wrongType(name, expected, value).message)
}
