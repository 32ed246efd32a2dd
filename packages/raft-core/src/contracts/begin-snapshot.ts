import { checkBytes, wrongType } from '../checks.ts'
import type { StateMachine } from './state-machine.ts'

export interface BegunSnapshot {
  readonly chunks: AsyncIterable<Uint8Array>
  /**
   * True if the snapshot reads the current state rather than a copy. In that case, no command may
   * be applied until all chunks have been read.
   */
  readonly isLive: boolean
}

/**
 * Calls `snapshot` the way a node does, and detects whether the result reads live state. State
 * machine wrappers should use this too, because they hide the original function from the node.
 *
 * A generator function is treated as live, because its body has not run when the call returns. So
 * are the other values that plain JavaScript might return: bytes, a synchronous iterable or a
 * promise.
 */
export function beginSnapshot(machine: {
  readonly snapshot: StateMachine['snapshot']
}): BegunSnapshot {
  const result = machine.snapshot()
  const isGenerator = Reflect.get(machine.snapshot, Symbol.toStringTag) === 'AsyncGeneratorFunction'
  if (!isGenerator && Symbol.asyncIterator in Object(result))
    return { chunks: result, isLive: false }
  const pending = Promise.resolve(result)
  // Prevent an unhandled rejection. The consumer receives the error when it reads.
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
    throw wrongType('the result of snapshot()', 'an iterable of Uint8Array', result)
  for await (const chunk of ArrayBuffer.isView(result) ? [result] : result) {
    checkBytes('a chunk of a snapshot', chunk)
    yield new Uint8Array(chunk)
  }
}
