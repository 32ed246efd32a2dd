import type { NodeId, OpenSnapshot } from '@coracle/raft-core'

/** Waits for the transmission of a chunk, or of a small message if `chunk` is omitted. */
type Pause = (chunk?: Uint8Array) => Promise<void>

/** A snapshot transfer that can be aborted at any time. Both ends see the failure. */
export class SnapshotStream {
  readonly from: NodeId
  readonly to: NodeId
  readonly #broken: Promise<never>
  #break: (reason: Error) => void = () => {}

  constructor(from: NodeId, to: NodeId) {
    this.from = from
    this.to = to
    this.#broken = new Promise((_, reject) => {
      this.#break = reject
    })
    // Avoid an unhandled rejection if no operation is pending.
    this.#broken.catch(() => {})
  }

  break(): void {
    this.#break(new Error(`the stream from ${this.from} to ${this.to} broke`))
  }

  /** Awaits `work`, but rejects early if the stream is aborted. */
  unlessBroken<Value>(work: Promise<Value>): Promise<Value> {
    return Promise.race([work, this.#broken])
  }

  /** Wraps `open` to add network latency to the initial request and to each chunk. */
  carry(open: OpenSnapshot, pause: Pause): OpenSnapshot {
    return async (held) => {
      await this.unlessBroken(pause())
      const { offset, chunks } = await this.unlessBroken(open(held))
      return { offset, chunks: this.#carryChunks(chunks, pause) }
    }
  }

  async *#carryChunks(chunks: AsyncIterable<Uint8Array>, pause: Pause): AsyncGenerator<Uint8Array> {
    const source = chunks[Symbol.asyncIterator]()
    try {
      for (;;) {
        const { done, value } = await this.unlessBroken(source.next())
        await this.unlessBroken(pause(done === true ? undefined : value))
        if (done === true) return
        yield value
      }
    } finally {
      // Close the source without awaiting it, because it may be blocked indefinitely.
      source.return?.()?.catch(() => {})
    }
  }
}
