/** Pre-encoded messages. */

/** A serialized message, as one buffer or a list of chunks. Several messages can share a chunk. */
export type Encoded = Uint8Array | readonly Uint8Array[]

/** Whether the message is already serialized to bytes. */
export function isEncoded(message: object): message is Encoded {
  return message instanceof Uint8Array || Array.isArray(message)
}

export function countBytes(encoded: Encoded): number {
  if (encoded instanceof Uint8Array) return encoded.length
  let length = 0
  for (const part of encoded) length += part.length
  return length
}

/** Concatenates a message's chunks into a single buffer. */
export function joined(encoded: Encoded): Uint8Array {
  return encoded instanceof Uint8Array ? encoded : Buffer.concat(encoded)
}
