import { checkBytes, wrongType } from '../checks.ts'
import type { StateMachine } from './state-machine.ts'

export interface BegunSnapshot {
  readonly chunks: AsyncIterable<Uint8Array>
  /** The chunks come from the current state: nothing may be applied until they are read. */
  readonly isLive: boolean
}

/**
 * Calls `snapshot` as a node does. A wrapper of a state machine needs this too, since it hides from the
 * node what kind of function that is.
 *
 * A generator function cannot have captured the state at its call, since its body has not
 * run. Nor is that expected of what plain JavaScript may return: bytes, an iterable, or a promise.
 */
export function beginSnapshot(machine: {
  readonly snapshot: StateMachine['snapshot']
}): BegunSnapshot {
  const result = machine.snapshot()
  const isGenerator = Reflect.get(machine.snapshot, Symbol.toStringTag) === 'AsyncGeneratorFunction'
  if (!isGenerator && Symbol.asyncIterator in Object(result))
    return { chunks: result, isLive: false }
  const pending = Promise.resolve(result)
  // The reader of the chunks gets the rejection, but may come later.
  pending.catch(() => {})
  return { chunks: copiedChunks(pending), isLive: true }
}

/** Copies, because a storage may keep a chunk, and a live one may be the state itself. */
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
