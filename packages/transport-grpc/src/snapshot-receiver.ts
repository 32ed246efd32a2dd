/** Receiving a snapshot, with flow control: the sender waits for the reader of the chunks. */
import type { NodeId, OpenSnapshot, TransportHandlers } from '@coracle/raft-core'
import { CodecError, decodeMessage } from '@coracle/raft-core/codec'
import { unseal } from './frame.ts'
import type { SnapshotCall } from './listener.ts'
import { decodeSnapshotFrame, encodeHeld } from './snapshot-frames.ts'

/** Passes the snapshot of this call to `onSnapshot`, and settles with its result. */
export async function receiveSnapshot(
  call: SnapshotCall,
  ends: { readonly from: NodeId; readonly to: NodeId },
  handlers: TransportHandlers,
): Promise<void> {
  // A reader that stops early must not destroy the stream, which still has to carry the outcome.
  const iterable: AsyncIterable<Uint8Array> = call.iterator({ destroyOnReturn: false })
  const frames = iterable[Symbol.asyncIterator]()
  const opening = await frames.next()
  if (opening.done === true) throw new CodecError('a snapshot transfer without any message')
  const message = decodeMessage(unseal(opening.value), ends)
  if (message?.type !== 'install-snapshot')
    throw new CodecError('a snapshot transfer must start with install-snapshot')
  let isOpen = false
  const open: OpenSnapshot = async (held) => {
    if (isOpen) throw new TypeError('a snapshot can be opened only once')
    isOpen = true
    call.write(encodeHeld(held))
    const start = await nextFrame(frames)
    if (start.kind !== 'start')
      throw new CodecError('a snapshot must have a start frame before its chunks')
    return { offset: start.offset, chunks: readChunks(frames) }
  }
  await handlers.onSnapshot(message, open)
}

/** The chunks up to the end frame; fails if that is missing or has a different total. */
async function* readChunks(frames: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  let received = 0
  for (;;) {
    const frame = await nextFrame(frames)
    if (frame.kind === 'start') throw new CodecError('a snapshot must have exactly one start frame')
    if (frame.kind === 'end') {
      if (frame.totalBytes === received) return
      throw new CodecError(`incomplete snapshot: received ${received} of ${frame.totalBytes} bytes`)
    }
    received += frame.bytes.byteLength
    yield frame.bytes
  }
}

async function nextFrame(
  frames: AsyncIterator<Uint8Array>,
): Promise<ReturnType<typeof decodeSnapshotFrame>> {
  const next = await frames.next()
  if (next.done === true) throw new Error('the snapshot stream ended without an end frame')
  return decodeSnapshotFrame(next.value)
}
