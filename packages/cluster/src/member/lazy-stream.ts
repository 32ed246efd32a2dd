import { finished, Readable } from 'node:stream'

type Destination = NodeJS.WritableStream & { destroy?(error: Error): void }

/** Cleans up streams that are abandoned after a partial read. */
const dropped = new FinalizationRegistry<AbortController>((ended) => ended.abort())

/**
 * A `Readable` that does no work until it is first read, for use with web frameworks. When the
 * stream is destroyed or garbage-collected, the signal passed to `open` aborts. The generator must
 * then throw, so that truncated output does not look complete.
 */
export class LazyStream extends Readable {
  readonly #ended = new AbortController()
  readonly #chunks: AsyncGenerator<Uint8Array, void>
  #hasReadAhead = false

  constructor(open: (ended: AbortSignal) => AsyncGenerator<Uint8Array, void>) {
    super()
    this.#chunks = open(this.#ended.signal)
    dropped.register(this, this.#ended)
  }

  /**
   * Iterates over the source directly, unless data has already been buffered. This avoids the
   * read-ahead of `Readable`, which would make simulated tests non-deterministic.
   */
  override async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void> {
    yield* this.#hasReadAhead ? this.iterator() : this.#chunks
  }

  /**
   * Like `Readable.pipe`, but destroys this stream when the destination closes, and forwards
   * unhandled errors to the destination.
   */
  override pipe<To extends NodeJS.WritableStream>(to: To, options?: { end?: boolean }): To {
    const unwatch = finished(to, { readable: false }, () => this.destroy())
    this.once('end', unwatch).on('error', (error) => {
      if (this.listenerCount('error') === 1) (to as Destination).destroy?.(error)
    })
    return super.pipe(to, options)
  }

  /**
   * Throws, because Express would otherwise send the stream object as JSON, and the client could
   * mistake that response for a backup.
   */
  toJSON(): never {
    throw new TypeError('a backup is a stream: send it with pipeline(backup, response)')
  }

  override _read(): void {
    this.#hasReadAhead = true
    this.#chunks.next().then(
      ({ value }) => this.push(value ?? null),
      (error: Error) => this.destroy(error),
    )
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#ended.abort()
    done(error)
  }
}
