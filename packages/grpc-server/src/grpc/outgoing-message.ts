/** A response message, without its length prefix. */

/**
 * The bytes of a message, or parts to concatenate. Messages can share parts: an event that is sent
 * to many watchers is in memory once, however many send queues hold it.
 */
export type OutgoingMessage = Uint8Array | readonly Uint8Array[] | LongMessage

/**
 * A message that is encoded while it is sent: chunks are requested at most 64 KiB before flow control
 * allows them, so that a large response neither blocks the event loop nor fills memory ahead of a
 * slow client.
 */
export interface LongMessage {
  /** Total size of all chunks. */
  readonly byteLength: number
  /**
   * Whether the client may repeat the call if the message fails: the stream is then reset with
   * REFUSED_STREAM, otherwise with INTERNAL_ERROR. False for a call that has changed something.
   * Default true.
   */
  readonly isRepeatable?: boolean
  /** Called once. If a chunk cannot be produced, the iterator throws, and the stream is reset. */
  pieces(): Iterator<Uint8Array>
  /**
   * Called before each chunk is requested. If it returns a promise, for example while a disk is read,
   * only this stream waits, and asks again afterwards. An error resets the stream.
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
