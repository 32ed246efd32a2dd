/** A response message, without its length prefix. */

/**
 * A response message: a byte array, a list of chunks, or a lazily encoded message. Chunks can be
 * shared between messages, so an event sent to many watchers is stored only once.
 */
export type OutgoingMessage = Uint8Array | readonly Uint8Array[] | LongMessage

/**
 * A lazily encoded message. Chunks are requested at most 64 KiB ahead of the flow-control window,
 * so a large response neither blocks the event loop nor accumulates in memory for a slow client.
 */
export interface LongMessage {
  /** Total size of all chunks. */
  readonly byteLength: number
  /**
   * Whether the call is safe to retry if encoding fails. The stream is reset with REFUSED_STREAM if
   * true, and INTERNAL_ERROR if false. Set to false for calls with side effects. Default true.
   */
  readonly isRepeatable?: boolean
  /**
   * Returns an iterator over the chunks. Called once. If the iterator throws, the stream is reset.
   */
  pieces(): Iterator<Uint8Array>
  /**
   * Called before each chunk is requested. Return a promise to suspend this stream, for example
   * during a disk read; the method is called again when the promise resolves. An error resets the
   * stream.
   */
  ready?(): Promise<void> | undefined
}

export function isLong(message: OutgoingMessage): message is LongMessage {
  return 'pieces' in message
}

export function lengthOf(message: OutgoingMessage): number {
  if (message instanceof Uint8Array) return message.length
  if (isLong(message)) return message.byteLength
  let length = 0
  for (const part of message) length += part.length
  return length
}
