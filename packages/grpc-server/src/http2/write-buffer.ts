/**
 * Per-connection write buffer. Frames from one event-loop iteration are coalesced into a single
 * socket write to amortize the system call. The buffer is flushed early at `FLUSH_BYTES`, so that
 * the client can start processing.
 */
import type { Duplex } from 'node:stream'
import { ErrorCode, FRAME_HEADER_BYTES, FrameType } from './frames.ts'

const FIRST_BYTES = 1_024
/** Payloads above this size are passed to the socket without copying. */
const COPY_BYTES = 4_096
/** Below this size, a byte-by-byte copy is faster than calling `set`. */
const LOOP_COPY_BYTES = 8
/** Buffer size that triggers an early flush. */
const FLUSH_BYTES = 16_384
/** A scratch buffer that has grown beyond this is released after the flush. */
const MAX_KEPT_SCRATCH_BYTES = 65_536

/**
 * Maximum delay for non-urgent frames. For example, grpc-go sends a PING after nearly every
 * response and does not wait for the ACK.
 */
const MAX_DELAY_MS = 4

const waiting: WriteBuffer[] = []
/** Buffers containing delayed frames. A single timer flushes them all. */
let delayed: WriteBuffer[] = []

function flushDelayed(): void {
  const buffers = delayed
  delayed = []
  for (const buffer of buffers) buffer.flushDelayed()
}

/**
 * Flushes all buffers. Runs in `process.nextTick` after pending microtasks, so that all responses
 * from one socket read or group commit are batched.
 */
function flushAll(): void {
  for (const buffer of waiting) buffer.flush()
  waiting.length = 0
}

/**
 * Outside a microtask, `process.nextTick` would run before pending microtasks. A watch event would
 * then be written separately from the response to the put that caused it.
 */
function flushSoon(): void {
  process.nextTick(flushAll)
}

export class WriteBuffer {
  readonly #socket: Duplex
  #scratch = Buffer.allocUnsafeSlow(FIRST_BYTES)
  #used = 0
  #chunks: Uint8Array[] = []
  #chunkBytes = 0
  #isWaiting = false
  #isDelayed = false
  /** Stream id of the trailing DATA frame, which can still be extended, or 0 if there is none. */
  #openStream = 0
  #openAt = 0
  #openBytes = 0

  constructor(socket: Duplex) {
    this.#socket = socket
  }

  /** Unsent bytes in this buffer and in the socket's write queue. */
  get pendingBytes(): number {
    return this.#used + this.#chunkBytes + this.#socket.writableLength
  }

  /** Writes a complete frame. */
  frame(type: number, flags: number, streamId: number, payload: Uint8Array): void {
    this.header(type, flags, streamId, payload.length)
    this.bytes(payload)
  }

  /**
   * Writes non-urgent frames. To save a socket write, they are piggybacked on the next response, or
   * sent after `MAX_DELAY_MS`.
   */
  delayed(write: () => void): void {
    if (this.#isWaiting) return write()
    if (!this.#isDelayed && delayed.push(this) === 1) setTimeout(flushDelayed, MAX_DELAY_MS)
    this.#isDelayed = true
    // Prevent `write` from scheduling a flush.
    this.#isWaiting = true
    write()
    this.#isWaiting = false
  }

  flushDelayed(): void {
    this.#isDelayed = false
    if (!this.#isWaiting) this.flush()
  }

  /**
   * Begins `length` bytes of DATA. To reduce per-frame overhead on the client, extends the previous
   * frame if it belongs to the same stream and stays within `maxBytes`.
   */
  data(streamId: number, length: number, maxBytes: number): void {
    if (streamId !== this.#openStream || this.#openBytes + length > maxBytes) {
      this.header(FrameType.DATA, 0, streamId, length)
      this.#openStream = streamId
      this.#openAt = this.#used - FRAME_HEADER_BYTES
      this.#openBytes = length
      return
    }
    this.#openBytes += length
    this.#length(this.#openAt, this.#openBytes)
  }

  #length(at: number, length: number): void {
    const scratch = this.#scratch
    scratch[at] = length >>> 16
    scratch[at + 1] = length >>> 8
    scratch[at + 2] = length
  }

  /** Writes a frame header. */
  header(type: number, flags: number, streamId: number, length: number): void {
    this.#reserve(FRAME_HEADER_BYTES)
    this.#openStream = 0
    const scratch = this.#scratch
    const at = this.#used
    this.#length(at, length)
    scratch[at + 3] = type
    scratch[at + 4] = flags
    this.#used = at + 5
    this.uint32(streamId)
  }

  /** Appends payload bytes, which must not be modified until they are sent. */
  bytes(bytes: Uint8Array): void {
    if (bytes.length > COPY_BYTES) {
      this.#moveScratch()
      this.#chunks.push(bytes)
      this.#chunkBytes += bytes.length
      return
    }
    this.#reserve(bytes.length)
    if (bytes.length < LOOP_COPY_BYTES)
      for (let at = 0; at < bytes.length; at += 1)
        this.#scratch[this.#used + at] = bytes[at] as number
    else this.#scratch.set(bytes, this.#used)
    this.#used += bytes.length
  }

  byte(value: number): void {
    this.#reserve(1)
    this.#scratch[this.#used] = value
    this.#used += 1
  }

  uint32(value: number): void {
    this.#reserve(4)
    const scratch = this.#scratch
    const at = this.#used
    scratch[at] = value >>> 24
    scratch[at + 1] = value >>> 16
    scratch[at + 2] = value >>> 8
    scratch[at + 3] = value
    this.#used = at + 4
  }

  rstStream(streamId: number, code: number): void {
    this.header(FrameType.RST_STREAM, 0, streamId, 4)
    this.uint32(code)
  }

  windowUpdate(streamId: number, bytes: number): void {
    this.header(FrameType.WINDOW_UPDATE, 0, streamId, 4)
    this.uint32(bytes)
  }

  goAway(lastStreamId: number, code: number, debug = ''): void {
    const text = Buffer.from(code === ErrorCode.NO_ERROR ? '' : debug, 'latin1')
    this.header(FrameType.GOAWAY, 0, 0, 8 + text.length)
    this.uint32(lastStreamId)
    this.uint32(code)
    this.bytes(text)
  }

  /** Flushes if the buffer has reached `FLUSH_BYTES`. Must be called at a frame boundary. */
  flushIfFull(): void {
    if (this.#used + this.#chunkBytes >= FLUSH_BYTES) this.#write()
  }

  flush(): void {
    this.#isWaiting = false
    this.#write()
    if (this.#scratch.length > MAX_KEPT_SCRATCH_BYTES)
      this.#scratch = Buffer.allocUnsafeSlow(FIRST_BYTES)
  }

  #write(): void {
    const socket = this.#socket
    if (this.#chunks.length === 0) {
      if (this.#used > 0) socket.write(this.#copy())
    } else {
      this.#moveScratch()
      socket.cork()
      for (const piece of this.#chunks) socket.write(piece)
      socket.uncork()
      this.#chunks = []
      this.#chunkBytes = 0
    }
  }

  /** Moves the scratch buffer's contents to the chunk list, to preserve write order. */
  #moveScratch(): void {
    if (this.#used === 0) return
    const piece = this.#copy()
    this.#chunks.push(piece)
    this.#chunkBytes += piece.length
  }

  /** Copies the scratch buffer so that it can be reused while the socket holds the data. */
  #copy(): Buffer {
    const copy = Buffer.allocUnsafe(this.#used)
    copy.set(this.#scratch.subarray(0, this.#used))
    this.#used = 0
    this.#openStream = 0
    return copy
  }

  #reserve(bytes: number): void {
    if (!this.#isWaiting) {
      this.#isWaiting = true
      if (waiting.push(this) === 1) queueMicrotask(flushSoon)
    }
    const needed = this.#used + bytes
    if (needed <= this.#scratch.length) return
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#scratch.length))
    grown.set(this.#scratch.subarray(0, this.#used))
    this.#scratch = grown
  }
}
