/** Receives a snapshot, applying backpressure to the sender if the consumer is slow. */
import type { NodeId, OpenSnapshot } from '@coracle/raft-core'
import { CodecError, decodeMessage } from '@coracle/raft-core/codec'
import type { CallerHandlers } from '@coracle/raft-core/internal/node'
import { decodeFrame, splitBatch } from './frame.ts'
import type { SnapshotCall } from './listener.ts'
import { decodeSnapshotFrame, encodeHeld } from './snapshot-frames.ts'

/** Passes the incoming snapshot to `onSnapshot`, and returns the handler's result. */
export async function receiveSnapshot(
  call: SnapshotCall,
  ends: { readonly from: NodeId; readonly to: NodeId },
  handlers: CallerHandlers,
): Promise<void> {
  const frames = readFrames(call)
  const opening = await frames.next()
  if (opening.done === true) throw new CodecError('a snapshot transfer without any message')
  const message = decodeMessage(decodeFrame(opening.value), ends)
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

async function* readFrames(call: SnapshotCall): AsyncGenerator<Uint8Array> {
  // Keep the stream open after an invalid batch, because the final status still has to be sent.
  const batches: AsyncIterable<Uint8Array> = call.iterator({ destroyOnReturn: false })
  for await (const batch of batches) yield* splitBatch(batch)
}

/**
 * Yields chunks until the end frame. Throws if that frame is missing or its byte count does not
 * match.
 */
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
