interface Source {
  readonly chunks: AsyncIterable<Uint8Array>
  readonly interrupted: (reason: unknown) => void
}

/**
 * Presents an interrupted and resumed transfer as one continuous stream. When the current source
 * fails, the reader blocks until `continueWith` supplies the remaining data.
 */
export class ResumableChunks implements AsyncIterable<Uint8Array> {
  #next: Source | null = null
  #failure: { readonly reason: unknown } | null = null
  #wake: () => void = () => {}

  /**
   * Supplies the remaining data for the stream. The returned promise only reports errors: it
   * rejects if reading `chunks` fails, and never resolves.
   */
  continueWith(chunks: AsyncIterable<Uint8Array>): Promise<never> {
    return new Promise((_, interrupted) => {
      this.#next = { chunks, interrupted }
      this.#wake()
    })
  }

  /** Makes the reader throw `reason` instead of waiting for the transfer to resume. */
  fail(reason: unknown): void {
    this.#failure ??= { reason }
    this.#wake()
  }

  hasFailedWith(error: unknown): boolean {
    return this.#failure?.reason === error
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const { chunks, interrupted } = await this.#source()
      try {
        yield* chunks
        return
      } catch (error) {
        interrupted(error)
      }
    }
  }

  async #source(): Promise<Source> {
    while (this.#next === null) {
      if (this.#failure !== null) throw this.#failure.reason
      await new Promise<void>((wake) => {
        this.#wake = wake
      })
    }
    const source = this.#next
    this.#next = null
    return source
  }
}
