import type { ClientDuplexStream } from '@grpc/grpc-js'
import type { Bytes } from './service.ts'

/** The receiver handles a batch only when it is complete, so a larger one would stall a slow link. */
const MAX_BATCH_BYTES = 256 << 10

/**
 * Writes frames to a call in batches, because grpc-js sends at most one gRPC message per event-loop
 * iteration. Protobuf reads concatenated frames as one `Frame` with several payloads.
 */
export class FrameWriter {
  readonly #call: ClientDuplexStream<Bytes, Bytes>
  #maxBatchBytes = 0
  #batch: Bytes[] = []
  #batchBytes = 0
  /** The bytes that grpc-js has accepted, but not sent. */
  #writingBytes = 0
  #onWritten: (() => void) | null = null

  constructor(call: ClientDuplexStream<Bytes, Bytes>) {
    this.#call = call
  }

  get queuedBytes(): number {
    return this.#batchBytes + this.#writingBytes
  }

  /** Until this is called, each frame is sent by itself. */
  allowBatches(maxBytes: number): void {
    this.#maxBatchBytes = Math.min(maxBytes, MAX_BATCH_BYTES)
  }

  write(frame: Bytes): void {
    if (this.queuedBytes === 0) process.nextTick(() => this.#flush())
    if (this.#batchBytes + frame.byteLength > this.#maxBatchBytes) this.#flush()
    this.#batch.push(frame)
    this.#batchBytes += frame.byteLength
  }

  /** Resolves when less than two full batches are queued. May never settle if the call closes first. */
  async drained(): Promise<void> {
    while (this.queuedBytes >= 2 * MAX_BATCH_BYTES)
      await new Promise<void>((resolve) => (this.#onWritten = resolve))
  }

  /** Half-closes the call after the queued frames. */
  end(): void {
    this.#flush()
    this.#call.end()
  }

  #flush(): void {
    const [first] = this.#batch
    if (first === undefined) return
    const bytes = this.#batchBytes
    const message = this.#batch.length === 1 ? first : Buffer.concat(this.#batch, bytes)
    this.#batch = []
    this.#batchBytes = 0
    this.#writingBytes += bytes
    this.#call.write(message, () => {
      this.#writingBytes -= bytes
      if (this.#writingBytes === 0) this.#flush()
      this.#onWritten?.()
    })
  }
}
