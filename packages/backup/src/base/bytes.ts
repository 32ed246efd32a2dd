export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** Buffered stream reader. Disposing it closes the stream. */
export class ByteReader implements AsyncDisposable {
  readonly #source: AsyncGenerator<Uint8Array>
  #buffered: Uint8Array = new Uint8Array(0)

  constructor(chunks: Chunks) {
    this.#source = (async function* () {
      yield* chunks
    })()
  }

  /** Reads `length` bytes, or fewer at the end of the stream. */
  async take(length: number): Promise<Buffer> {
    const parts: Uint8Array[] = []
    for (let missing = length; missing > 0 && (await this.#fill());) {
      const part = this.#buffered.subarray(0, missing)
      this.#buffered = this.#buffered.subarray(part.length)
      missing -= part.length
      parts.push(part)
    }
    return Buffer.concat(parts)
  }

  /** Reads one line and strips the trailing newline. */
  async takeLine(): Promise<string> {
    const parts: Uint8Array[] = []
    for (let end = -1; end < 0 && (await this.#fill());) {
      end = this.#buffered.indexOf(0x0a)
      parts.push(await this.take(end < 0 ? this.#buffered.length : end + 1))
    }
    return Buffer.concat(parts).toString().replace(/\n$/, '')
  }

  async *rest(): AsyncGenerator<Uint8Array> {
    yield this.#buffered
    yield* this.#source
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source.return(undefined)
  }

  /** Refills the buffer. Returns false at the end of the stream. */
  async #fill(): Promise<boolean> {
    while (this.#buffered.length === 0) {
      const next = await this.#source.next()
      if (next.done === true) return false
      this.#buffered = next.value
    }
    return true
  }
}

export async function* concat(first: Uint8Array, rest: Chunks): AsyncGenerator<Uint8Array> {
  yield first
  yield* rest
}

/** Converts bytes losslessly to a string, for use as a Map key. */
export function toLatin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
