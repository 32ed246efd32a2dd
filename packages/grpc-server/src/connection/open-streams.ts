/** Tracks the state of a connection's streams (RFC 9113, section 5.1). */
import { ResetStreams } from './reset-streams.ts'
import type { Http2Stream } from '../stream/http2-stream.ts'

export class OpenStreams {
  /**
   * Streams are boxed so that the reference can be cleared on close. After a Map is resized, V8's
   * old backing tables retain deleted values until the next full garbage collection.
   */
  readonly #streams = new Map<number, { stream: Http2Stream | undefined }>()
  readonly #resets = new ResetStreams()
  /** Caches the most recently opened stream, which usually receives the next frame. */
  #current: Http2Stream | null = null
  #lastId = 0

  get size(): number {
    return this.#streams.size
  }

  /** The highest stream id that the client has used, whether or not the stream is served. */
  get lastId(): number {
    return this.#lastId
  }

  *values(): Iterable<Http2Stream> {
    for (const { stream } of this.#streams.values()) if (stream !== undefined) yield stream
  }

  find(id: number): Http2Stream | undefined {
    return this.#current?.id === id ? this.#current : this.#streams.get(id)?.stream
  }

  /** Whether the client has never opened the stream. */
  isIdle(id: number): boolean {
    return id > this.#lastId || id % 2 === 0
  }

  /** Records that the client has opened a stream. */
  begin(id: number): void {
    this.#lastId = id
  }

  add(stream: Http2Stream): void {
    this.#streams.set(stream.id, { stream })
    this.#current = stream
  }

  delete(stream: Http2Stream): void {
    const slot = this.#streams.get(stream.id)
    if (slot !== undefined) slot.stream = undefined
    this.#streams.delete(stream.id)
    if (this.#current === stream) this.#current = null
  }

  /** Records a server-initiated reset, so that late frames on the stream are ignored. */
  addReset(id: number): void {
    this.#resets.add(id)
  }

  mayBeReset(id: number): boolean {
    return this.#resets.mayContain(id)
  }
}
