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
import { CodecError, encodeMessage } from '@coracle/raft-core/codec'
import type { SnapshotTransfer } from '@coracle/raft-core/internal/node'
import { type Client, type ClientDuplexStream, status } from '@grpc/grpc-js'
import { openClient } from './dial.ts'
import { FRAME_HEADER_BYTES, encodeFrame } from './frame.ts'
import { FrameWriter } from './frame-writer.ts'
import { agreedBatchBytes, helloMetadata, replyRejection } from './handshake.ts'
import { expectKeepalives, isKeepalive } from './keepalive.ts'
import type { Resolved } from './options.ts'
import { type Bytes, SNAPSHOT } from './service.ts'
import {
  decodeHeld,
  encodeChunk,
  encodeEnd,
  encodeStart,
  MAX_CHUNK_BYTES,
} from './snapshot-frames.ts'

/** Resolves when the peer has stored the entire snapshot. */
export async function sendSnapshot(options: Resolved, sending: SnapshotTransfer): Promise<void> {
  let failure: unknown = null
  for (const address of sending.addresses) {
    sending.signal.throwIfAborted()
    let client: Client | null = null
    let call: Call | null = null
    try {
      client = openClient(options, address, { isBulk: sending.hasBulk === true })
      call = new Call(client, options, sending)
      return await sendBy(call, sending)
    } catch (error) {
      // The peer was reached at this address, so do not try the others.
      if (call?.isIdentified === true || sending.signal.aborted) throw error
      failure = error
    } finally {
      client?.close()
    }
  }
  throw failure
}

async function sendBy(call: Call, { message, open, signal }: SnapshotTransfer): Promise<void> {
  const onAbort = (): void => call.fail(signal.reason)
  signal.addEventListener('abort', onAbort)
  try {
    // The peer may respond early if it rejects the snapshot or does not need it.
    await Promise.race([call.result, stream(call, message, open)])
    await call.result
  } finally {
    signal.removeEventListener('abort', onAbort)
    call.close()
  }
}

async function stream(call: Call, message: InstallSnapshot, open: OpenSnapshot): Promise<void> {
  const opening = encodeFrame(encodeMessage(message, { reserveBytes: FRAME_HEADER_BYTES }))
  await call.identified
  await call.write(opening)
  const { offset, chunks } = await open(await call.held)
  const source = chunks[Symbol.asyncIterator]()
  // Close the source without waiting, so that a hung source cannot delay the stream error.
  call.onClosed(() => {
    source.return?.().catch(() => {})
  })
  await call.write(encodeStart(offset))
  let total = 0
  for (;;) {
    const next = await source.next()
    if (call.closed) return
    if (next.done === true) break
    total += next.value.byteLength
    for (let at = 0; at < next.value.byteLength; at += MAX_CHUNK_BYTES)
      await call.write(encodeChunk(next.value.subarray(at, at + MAX_CHUNK_BYTES)))
  }
  await call.write(encodeEnd(total))
  call.end()
}

/** A promise-based wrapper around a grpc-js call. */
class Call {
  /** Resolves when the peer reports success. Rejects if it reports an error or the call fails. */
  readonly result: Promise<void>
  /** Resolves after the handshake. */
  readonly identified: Promise<void>
  /** Resolves with the peer's resume state: how much of the snapshot it already has. */
  readonly held: Promise<HeldSnapshot>
  closed = false
  isIdentified = false
  readonly #call: ClientDuplexStream<Bytes, Bytes>
  readonly #writer: FrameWriter
  readonly #onClosed: (() => void)[] = []
  #resolve: () => void = () => {}
  #reject: (reason: unknown) => void = () => {}

  constructor(
    client: Client,
    options: Resolved,
    { message: { to }, hasBulk = false }: SnapshotTransfer,
  ) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    const { id: from, cluster, handshakeTimeoutMs, keepaliveMs } = options
    const { path, requestSerialize, responseDeserialize } = SNAPSHOT
    const purpose = hasBulk ? { bulkKeepaliveMs: keepaliveMs } : {}
    const metadata = helloMetadata({ cluster, from, to, ...purpose })
    this.#call = client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadata,
      {},
    )
    this.#writer = new FrameWriter(this.#call)
    // Ignore errors here, because a status event with the same details always follows.
    this.#call.on('error', () => {})
    this.#call.on('status', ({ code, details }) => {
      if (code === status.OK && this.isIdentified) this.#resolve()
      else this.#fail(to, details || 'the peer ended the stream')
    })
    if (hasBulk) expectKeepalives(this.#call, keepaliveMs, (why) => this.#fail(to, why))
    this.held = new Promise((resolve) => {
      this.#call.on('data', (frame: Bytes) => this.#receiveHeld(to, frame, resolve))
    })
    this.identified = new Promise((resolve) => {
      const deadline = setTimeout(() => this.#fail(to, 'handshake timeout'), handshakeTimeoutMs)
      this.result.catch(() => {}).finally(() => clearTimeout(deadline))
      this.#call.on('metadata', (answer) => {
        const objection = replyRejection(answer, cluster, to)
        if (objection !== null) return this.#fail(to, objection)
        clearTimeout(deadline)
        this.#writer.allowBatches(agreedBatchBytes(answer, options.maxMessageBytes))
        this.isIdentified = true
        resolve()
      })
    })
  }

  /**
   * Writes a frame, and resolves when the stream can accept more data. Never settles if the call
   * closes first, so race it with {@link result}.
   */
  write(frame: Uint8Array): Promise<void> {
    this.#writer.write(frame)
    return this.#writer.drained()
  }

  end(): void {
    this.#writer.end()
  }

  fail(reason: unknown): void {
    this.#reject(reason)
    this.close()
  }

  /** Calls `listener` once when the call closes, or immediately if it is already closed. */
  onClosed(listener: () => void): void {
    if (this.closed) listener()
    else this.#onClosed.push(listener)
  }

  close(): void {
    this.closed = true
    this.#call.cancel()
    for (const listener of this.#onClosed.splice(0)) listener()
  }

  #receiveHeld(peer: string, frame: Bytes, resolve: (held: HeldSnapshot) => void): void {
    if (isKeepalive(frame)) return
    try {
      resolve(decodeHeld(frame))
    } catch (error) {
      if (!(error instanceof CodecError)) throw error
      this.#fail(peer, error.message)
    }
  }

  #fail(peer: string, why: string): void {
    this.fail(new RaftError('UNAVAILABLE', `the snapshot transfer to node ${peer} failed: ${why}`))
  }
}
