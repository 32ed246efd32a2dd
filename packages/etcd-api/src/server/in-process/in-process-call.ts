/** In-process calls, which go through the same checks as network calls. */
import type { Metadata } from '@coracle/etcd-client/internal'
import type { Call, DuplexCall, Receiver } from '../../services/call/call.ts'
import { canceled, type EtcdError, unexpected } from '../../protocol/errors.ts'

export class InProcessCall implements Call {
  readonly commonName = undefined
  requestBytes = 0
  readonly #metadata: Metadata
  readonly #listeners: (() => void)[] = []
  #isOver = false

  constructor(metadata: Metadata) {
    this.#metadata = metadata
  }

  get cancelled(): boolean {
    return this.#isOver
  }

  metadata(name: string): string | undefined {
    return this.#metadata[name]
  }

  onceOver(listener: () => void): void {
    if (this.#isOver) queueMicrotask(listener)
    else this.#listeners.push(listener)
  }

  /** Marks the call as ended, after completion or cancellation. */
  finish(): void {
    if (this.#isOver) return
    this.#isOver = true
    for (const listener of this.#listeners) listener()
  }
}

interface QueuedMessage {
  readonly message: object
  readonly taken: (() => void) | undefined
}

/** Backpressure: the maximum number of queued messages before `write` returns false. */
const MAX_QUEUED = 16

/**
 * An in-memory bidirectional stream between the server and an in-process client. The server uses it
 * as a {@link DuplexCall}, and the client uses `send` and `next`.
 */
export class InProcessStream extends InProcessCall implements DuplexCall<object, object> {
  readonly #queue: QueuedMessage[] = []
  #receiver: Receiver<object> | null = null
  #onRoom = (): void => {}
  #wake = (): void => {}
  /** The result: an error, null for success, or undefined while the stream is open. */
  #result: EtcdError | null | undefined

  constructor(metadata: Metadata) {
    super(metadata)
    this.onceOver(() => {
      if (this.#result === undefined) this.#result = canceled
      this.#wake()
    })
  }

  receive(receiver: Receiver<object>): void {
    this.#receiver = receiver
  }

  /** No-op, because in-process clients send few requests and wait for each response. */
  pause(): void {}

  resume(): void {}

  write(message: object, taken?: () => void): boolean {
    if (this.#result !== undefined) return true
    this.#queue.push({ message, taken })
    this.#wake()
    return this.#queue.length < MAX_QUEUED
  }

  onRoom(listener: () => void): void {
    this.#onRoom = listener
  }

  end(error?: EtcdError): void {
    if (this.#result !== undefined) return
    this.#result = error ?? null
    this.finish()
  }

  /** Runs a server-streaming handler on this stream. */
  serve(respond: (request: object) => AsyncIterable<object>): void {
    const writeAll = async (request: object): Promise<void> => {
      for await (const message of respond(request)) {
        if (!this.write(message)) await new Promise<void>((resolve) => this.onRoom(resolve))
        if (this.cancelled) return
      }
      this.end()
    }
    this.onceOver(() => this.#onRoom())
    this.receive({
      message: (request) => {
        writeAll(request).catch((error: unknown) => this.end(unexpected(error)))
      },
      end() {},
    })
  }

  send(request: object): void {
    if (!this.cancelled) this.#receiver?.message(request)
  }

  /** The next message, or null at the end of the stream. Rejects if the stream failed. */
  async next(): Promise<object | null> {
    while (this.#queue.length === 0) {
      if (this.#result === null) return null
      if (this.#result !== undefined) throw this.#result
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
    const first = this.#queue.shift()
    first?.taken?.()
    if (this.#queue.length === MAX_QUEUED - 1) this.#onRoom()
    return first?.message ?? null
  }
}
