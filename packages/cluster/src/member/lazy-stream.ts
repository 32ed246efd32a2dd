import { finished, Readable } from 'node:stream'

type Destination = NodeJS.WritableStream & { destroy?(error: Error): void }

/** A net for readers that begin, and then drop the stream. */
const dropped = new FinalizationRegistry<AbortController>((ended) => ended.abort())

/**
 * Chunks as a stream of Node, which is what web frameworks send. Nothing happens until it is read. The
 * signal that `open` gets aborts when the reader has gone; the chunks must then fail, not end.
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

  /** Past the stream, which reads ahead, and whose ticks are outside of virtual time. */
  override async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void> {
    yield* this.#hasReadAhead ? this.iterator() : this.#chunks
  }

  /** Node's own neither notices a client that hangs up, nor survives an error without a listener. */
  override pipe<To extends NodeJS.WritableStream>(to: To, options?: { end?: boolean }): To {
    const unwatch = finished(to, { readable: false }, () => this.destroy())
    this.once('end', unwatch).on('error', (error) => {
      if (this.listenerCount('error') === 1) (to as Destination).destroy?.(error)
    })
    return super.pipe(to, options)
  }

  /** Express sends every object as JSON, and that would pass for a backup. */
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
