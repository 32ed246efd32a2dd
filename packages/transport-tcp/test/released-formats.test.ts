import { format, testReleasedFormats } from '@coracle/tooling-vitest/released-formats'
import { encodeFrameHead, FrameParser, KEEPALIVE, MAGIC } from '../src/frame.ts'
import {
  decodeHello,
  decodeWelcome,
  encodeHello,
  encodeWelcome,
  type Hello,
  MAX_VERSION,
  MIN_VERSION,
  type Welcome,
} from '../src/handshake.ts'
import {
  CHUNK,
  decodeReceiverFrame,
  decodeSnapshotFrame,
  encodeEnd,
  encodeHeld,
  encodeResult,
  encodeStart,
  type ReceiverFrame,
  type SnapshotFrame,
} from '../src/snapshot-frames.ts'

/** The bytes of a connection that carries the sample frames and a keepalive. */
function connection<Frame>(
  sample: readonly Frame[],
  encode: (frame: Frame) => Uint8Array,
  decode: (payload: Uint8Array) => Frame,
) {
  return format({
    sample,
    write: (frames): Uint8Array => Buffer.concat([MAGIC, ...frames.map(encode), KEEPALIVE]),
    read(bytes) {
      const frames: Frame[] = []
      new FrameParser(bytes.length).push(bytes, (payload) => {
        if (payload.length > 0) frames.push(decode(payload))
        return true
      })
      return frames
    },
  })
}

const HELLO = { cluster: 'küche', from: 'a', to: 'b', minVersion: 1, maxVersion: 3 }

testReleasedFormats(import.meta.url, {
  'protocol versions': format({ sample: null, write: () => [MIN_VERSION, MAX_VERSION] }),
  'hello frames': connection<Hello>(
    [
      { ...HELLO, purpose: 'messages', incarnation: 'first' },
      { ...HELLO, purpose: 'snapshot' },
      { ...HELLO, purpose: 'bulk' },
    ],
    encodeHello,
    decodeHello,
  ),
  'welcome frames': connection<Welcome>(
    [
      { cluster: 'küche', id: 'b', version: 2, refused: null, offersBulk: true },
      { cluster: 'küche', id: 'b', version: 1, refused: 'a reason' },
    ],
    encodeWelcome,
    decodeWelcome,
  ),
  'frames of a snapshot sender': connection<SnapshotFrame>(
    [
      { kind: 'start', offset: 2 ** 33 },
      { kind: 'chunk', bytes: Uint8Array.of(7, 8, 9) },
      { kind: 'end', totalBytes: 2 ** 33 + 3 },
    ],
    (frame) => {
      if (frame.kind === 'chunk')
        return Buffer.concat([encodeFrameHead(CHUNK, frame.bytes), frame.bytes])
      return frame.kind === 'start' ? encodeStart(frame.offset) : encodeEnd(frame.totalBytes)
    },
    decodeSnapshotFrame,
  ),
  'frames of a snapshot receiver': connection<ReceiverFrame>(
    [
      { kind: 'held', held: { bytes: 4, checksum: 5 } },
      { kind: 'held', held: { bytes: 4, checksum: 5, base: Uint8Array.of(6) } },
      { kind: 'kept' },
      { kind: 'refused', why: 'a reason' },
    ],
    (frame) => {
      if (frame.kind === 'held') return encodeHeld(frame.held)
      return encodeResult(frame.kind === 'kept' ? null : frame.why)
    },
    decodeReceiverFrame,
  ),
})
