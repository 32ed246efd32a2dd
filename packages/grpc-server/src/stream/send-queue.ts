/** Per-stream queue of messages blocked by flow control. */
import { PREFIX_BYTES } from '../grpc/message-reader.ts'
import {
  isLong,
  lengthOf,
  type LongMessage,
  type OutgoingMessage,
} from '../grpc/outgoing-message.ts'

/** The destination of queued bytes: the payload of a DATA frame. */
export interface PayloadSink {
  byte(value: number): void
  uint32(value: number): void
  bytes(bytes: Uint8Array): void
}

/** A stream's unsent data. */
export interface PendingData {
  /** Size of the queue. */
  readonly bytes: number
  /** Whether the client may retry the request if encoding fails. */
  readonly isRepeatable: boolean
  /**
   * Ensures that the next `bytes` bytes are encoded, throwing on failure. If a promise is returned,
   * await it and call this method again.
   */
  prepare(bytes: number): Promise<void> | void
  /**
   * Writes `bytes` prepared bytes to `sink`. Returns the callbacks of any messages this completes.
   */
  take(bytes: number, sink: PayloadSink): readonly (() => void)[]
}

export class SendQueue implements PendingData {
  readonly #messages: QueuedMessage[] = []
  /** Queue size in bytes, including message prefixes. */
  bytes = 0
  isRepeatable = true

  /** Whether the first message is partially sent. */
  get isWithinMessage(): boolean {
    return this.#messages[0]?.isBegun === true
  }

  push(message: OutgoingMessage, onSent: (() => void) | undefined): void {
    const queued = new QueuedMessage(message, onSent)
    this.#messages.push(queued)
    this.bytes += queued.left
    if (isLong(message) && message.isRepeatable === false) this.isRepeatable = false
  }

  prepare(bytes: number): Promise<void> | void {
    let wanted = bytes
    for (const message of this.#messages) {
      if (wanted <= 0) return
      const waiting = message.prepare(wanted)
      if (waiting !== undefined) return waiting
      wanted -= message.left
    }
  }

  take(bytes: number, sink: PayloadSink): readonly (() => void)[] {
    const sent: (() => void)[] = []
    let completed = 0
    for (let wanted = bytes; wanted > 0;) {
      const first = this.#messages[completed] as QueuedMessage
      const size = Math.min(wanted, first.left)
      first.move(size, sink)
      wanted -= size
      if (first.left > 0) break
      completed += 1
      if (first.onSent !== undefined) sent.push(first.onSent)
    }
    this.#messages.splice(0, completed)
    this.bytes -= bytes
    return sent
  }
}

/** A queued message and its length prefix. */
class QueuedMessage {
  readonly onSent: (() => void) | undefined
  readonly #length: number
  /** Bytes already sent, prefix included. */
  #sent = 0
  /** Encoded chunks waiting to be sent. The next byte is `#parts[#at][#from]`. */
  #parts: Uint8Array[]
  #at = 0
  #from = 0
  /** Chunk iterator for a lazily encoded message. */
  readonly #source: Iterator<Uint8Array> | null
  readonly #long: LongMessage | null
  #encodedBytes: number

  constructor(message: OutgoingMessage, onSent: (() => void) | undefined) {
    this.onSent = onSent
    this.#length = lengthOf(message)
    this.#long = isLong(message) ? message : null
    this.#source = this.#long?.pieces() ?? null
    this.#encodedBytes = isLong(message) ? 0 : this.#length
    this.#parts = isLong(message) ? [] : message instanceof Uint8Array ? [message] : [...message]
  }

  get isBegun(): boolean {
    return this.#sent > 0
  }

  get left(): number {
    return PREFIX_BYTES + this.#length - this.#sent
  }

  prepare(bytes: number): Promise<void> | void {
    if (this.#source === null) return
    const wanted = Math.min(this.#sent + bytes - PREFIX_BYTES, this.#length)
    while (this.#encodedBytes < wanted) {
      const waiting = this.#long?.ready?.()
      if (waiting !== undefined) return waiting
      const { value, done } = this.#source.next()
      if (done === true) throw new RangeError('the message has fewer bytes than its byteLength')
      this.#encodedBytes += value.length
      this.#parts.push(value)
    }
  }

  move(bytes: number, sink: PayloadSink): void {
    let at = this.#sent
    const end = at + bytes
    this.#sent = end
    if (at === 0 && end >= PREFIX_BYTES) {
      sink.byte(0)
      sink.uint32(this.#length)
      at = PREFIX_BYTES
    }
    for (; at < Math.min(end, PREFIX_BYTES); at += 1)
      sink.byte(at === 0 ? 0 : (this.#length >>> (8 * (PREFIX_BYTES - 1 - at))) & 0xff)
    this.#moveParts(end - at, sink)
  }

  #moveParts(bytes: number, sink: PayloadSink): void {
    for (let left = bytes; left > 0;) {
      const part = this.#parts[this.#at] as Uint8Array
      const to = Math.min(part.length, this.#from + left)
      const isWhole = this.#from === 0 && to === part.length
      if (to > this.#from) sink.bytes(isWhole ? part : part.subarray(this.#from, to))
      left -= to - this.#from
      this.#from = to
      if (to === part.length) this.#next()
    }
  }

  #next(): void {
    this.#from = 0
    this.#at += 1
    // Drop sent chunks once they make up half the list. Encoding runs ahead of sending, so the list
    // never fully drains.
    if (2 * this.#at < this.#parts.length) return
    this.#parts.splice(0, this.#at)
    this.#at = 0
  }
}
