import type { Duplex } from 'node:stream'
import type * as raft from '@coracle/raft-core'
import { decodeMessage, encodeMessage } from '@coracle/raft-core/codec'
import type { Ends } from '@coracle/raft-core/codec'

/** Binary frames carry data. Text frames carry everything else, as JSON. */
function framesOf(stream: Duplex) {
  const frames = stream[Symbol.asyncIterator]()
  async function read() {
    const { done, value } = await frames.next()
    if (done) throw new Error('the connection closed')
    return typeof value === 'string' ? JSON.parse(value) : value
  }
  const writeJson = (value: object) => stream.write(JSON.stringify(value))
  // Waiting for each write provides backpressure.
  const writeBytes = (bytes: Uint8Array) =>
    new Promise<void>((resolve, reject) =>
      stream.write(bytes, (error) => (error ? reject(error) : resolve())),
    )
  return { read, writeJson, writeBytes }
}

/** The caller must destroy the stream afterwards, which stops `upload`. */
export async function offerSnapshot(
  stream: Duplex,
  message: raft.InstallSnapshot,
  open: raft.OpenSnapshot,
) {
  const { read, writeJson, writeBytes } = framesOf(stream)
  async function upload(held: raft.HeldSnapshot) {
    const { offset, chunks } = await open(held)
    writeJson({ offset })
    for await (const chunk of chunks) await writeBytes(chunk)
    writeJson({ isComplete: true })
  }
  stream.write(encodeMessage(message))
  let reply = await read()
  if (reply.held) {
    // The receiver can fail during the upload.
    const result = read()
    await Promise.race([result, upload(reply.held)])
    reply = await result
  }
  if ('error' in reply) throw new Error(reply.error)
}

export async function receiveSnapshot(
  stream: Duplex,
  ends: Ends,
  handlers: raft.TransportHandlers,
) {
  const { read, writeJson } = framesOf(stream)
  async function* download() {
    for (let frame = await read(); !frame.isComplete; frame = await read())
      yield frame
  }
  let isOpen = false
  // Without `base`, an incremental snapshot is sent in full.
  const open: raft.OpenSnapshot = async ({ bytes, checksum }) => {
    if (isOpen) throw new Error('the snapshot is already open')
    isOpen = true
    writeJson({ held: { bytes, checksum } })
    return { offset: (await read()).offset, chunks: download() }
  }
  try {
    const message = decodeMessage(await read(), ends)
    if (message?.type !== 'install-snapshot') throw new Error('not a snapshot')
    await handlers.onSnapshot(message, open)
    writeJson({})
  } catch (error) {
    writeJson({ error: error instanceof Error ? error.message : String(error) })
  }
  // Discard unread data until the sender has the result and disconnects.
  while (await read().catch(() => null));
}
