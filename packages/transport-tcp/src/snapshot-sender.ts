/**
 * Sends a snapshot: writes the install-snapshot message, streams the data from the peer's resume
 * offset, and waits for the result.
 */
import {
  type HeldSnapshot,
  type InstallSnapshot,
  type OpenSnapshot,
  RaftError,
} from '@coracle/raft-core'
import { encodeMessage } from '@coracle/raft-core/codec'
import type { SnapshotTransfer } from '@coracle/raft-core/internal/node'
import type { Connection } from './connection.ts'
import { dial } from './dial.ts'
import type { Resolved } from './options.ts'
import { FRAME_HEADER_BYTES, ProtocolError, encodeFrame, encodeFrameHead } from './frame.ts'
import {
  CHUNK,
  decodeReceiverFrame,
  encodeEnd,
  encodeStart,
  MAX_CHUNK_BYTES,
} from './snapshot-frames.ts'

/** Sends a snapshot on a dedicated connection, so that it does not block other messages. */
export async function sendSnapshot(options: Resolved, transfer: SnapshotTransfer): Promise<void> {
  const { message, open, signal } = transfer
  const connection = await dialAnyAddress(options, transfer)
  const close = (): void => connection.destroy(signal.reason)
  signal.addEventListener('abort', close)
  if (signal.aborted) close()
  await sendOn(connection, message, open).finally(() => signal.removeEventListener('abort', close))
}

async function dialAnyAddress(
  options: Resolved,
  { message: { to: peer }, addresses, signal }: SnapshotTransfer,
): Promise<Connection> {
  let cause: unknown = null
  for (const address of addresses) {
    try {
      return (await dial(options, { peer, address, purpose: 'snapshot' }, signal)).connection
    } catch (error) {
      signal.throwIfAborted()
      cause = error
    }
  }
  const where = addresses.join(',')
  throw new RaftError('UNAVAILABLE', `cannot connect to node ${peer} at ${where}`, { cause })
}

/**
 * Resolves when the peer has stored the entire snapshot. Always closes the connection and releases
 * the source.
 */
async function sendOn(
  connection: Connection,
  message: InstallSnapshot,
  open: OpenSnapshot,
): Promise<void> {
  const peer = watchReplies(connection)
  connection.write(encodeFrame(encodeMessage(message, { reserveBytes: FRAME_HEADER_BYTES })))
  try {
    // The peer may respond early if it rejects the snapshot or does not need it.
    await Promise.race([peer.answer, peer.held.then((held) => stream(connection, open, held))])
    await peer.answer
  } catch (reason) {
    connection.destroy(reason instanceof Error ? reason : new Error(String(reason)))
    throw reason
  }
  connection.destroy(new Error('the snapshot was sent'))
}

async function stream(
  connection: Connection,
  open: OpenSnapshot,
  held: HeldSnapshot,
): Promise<void> {
  const { offset, chunks } = await open(held)
  const source = chunks[Symbol.asyncIterator]()
  // Close the source without waiting, so that a hung source cannot delay the connection error.
  connection.onClosed(() => {
    source.return?.().catch(() => {})
  })
  connection.write(encodeStart(offset))
  let total = 0
  for (;;) {
    const next = await source.next()
    if (connection.closed) return
    if (next.done === true) break
    total += next.value.byteLength
    await writeChunk(connection, next.value)
  }
  connection.write(encodeEnd(total))
}

async function writeChunk(connection: Connection, chunk: Uint8Array): Promise<void> {
  for (let at = 0; at < chunk.byteLength; at += MAX_CHUNK_BYTES) {
    const part = chunk.subarray(at, at + MAX_CHUNK_BYTES)
    connection.write(encodeFrameHead(CHUNK, part), part)
    await connection.drained()
  }
}

interface Replies {
  /** Resolves with the peer's resume state. Never settles if the peer sends the result first. */
  readonly held: Promise<HeldSnapshot>
  /**
   * Resolves when the peer reports success. Rejects if it reports an error or the connection
   * closes.
   */
  readonly answer: Promise<void>
}

function watchReplies(connection: Connection): Replies {
  let resolveHeld: ((held: HeldSnapshot) => void) | null = null
  const held = new Promise<HeldSnapshot>((resolve) => {
    resolveHeld = resolve
  })
  const answer = new Promise<void>((resolve, reject) => {
    connection.onClosed(reject)
    connection.onPayload((payload) => {
      const frame = decodeReceiverFrame(payload)
      if (frame.kind === 'held') {
        if (resolveHeld === null)
          throw new ProtocolError('duplicate held frame in a snapshot transfer')
        resolveHeld(frame.held)
        resolveHeld = null
      } else if (frame.kind === 'kept') resolve()
      else reject(new RaftError('UNAVAILABLE', `the peer did not store the snapshot: ${frame.why}`))
    })
  })
  return { held, answer }
}
