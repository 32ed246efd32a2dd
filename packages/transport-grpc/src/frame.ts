/** Zero-copy codec for the `Frame` message in transport.proto. */
import { CodecError } from '@coracle/raft-core/codec'

/**
 * A one-byte tag plus a varint length. The varint is padded to five bytes, which protobuf allows,
 * so that the header size is fixed.
 */
export const FRAME_HEADER_BYTES = 6

const PAYLOAD_TAG = 0x0a
const MAX_LENGTH_BYTES = 5

/** Writes the header into the reserved first {@link FRAME_HEADER_BYTES} bytes of `frame`. */
export function encodeFrame(frame: Uint8Array): Uint8Array {
  let length = frame.byteLength - FRAME_HEADER_BYTES
  frame[0] = PAYLOAD_TAG
  for (let at = 1; at < MAX_LENGTH_BYTES; at++) {
    frame[at] = (length & 0x7f) | 0x80
    length >>>= 7
  }
  frame[MAX_LENGTH_BYTES] = length
  return frame
}

/** Returns a view of the payload. Throws a CodecError unless the input is exactly one frame. */
export function decodeFrame(frame: Uint8Array): Uint8Array {
  if (frame[0] !== PAYLOAD_TAG) throw new CodecError('a frame has no payload')
  let length = 0
  let at = 1
  for (let more = true; more; at++) {
    const byte = frame[at]
    if (byte === undefined || at > MAX_LENGTH_BYTES)
      throw new CodecError('a frame has an invalid length')
    length += (byte & 0x7f) * 2 ** (7 * (at - 1))
    more = byte >= 0x80
  }
  if (frame.byteLength - at !== length)
    throw new CodecError('the length of a frame does not match its data')
  return frame.subarray(at)
}
