import { systemEnvironment } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { checkBytes } from '@coracle/raft-core/checks'
import type { Handlers } from './channel.ts'

export type StreamId = number

interface Chunks {
  readonly chunks: Uint8Array[]
  readonly isLast: boolean
}

export interface StreamCalls {
  readStream(id: StreamId): Chunks
  closeStream(id: StreamId): void
}

interface StreamChannel {
  serve(handlers: Handlers<StreamCalls>): void
  call<Name extends keyof StreamCalls>(
    name: Name,
    id: StreamId,
  ): Promise<ReturnType<StreamCalls[Name]>>
}

interface Source {
  readonly chunks: AsyncIterable<Uint8Array>
  iterator?: AsyncIterator<Uint8Array>
}

/**
 * Target size of a batch of chunks. Batching reduces the number of round trips, which are slow if
 * the other thread is busy.
 */
const BATCH_BYTES = 256 << 10
const BATCH_CHUNKS = 1_024
/** How long disposal waits for the streams to close. A generator that hangs never does. */
const CLOSE_GRACE_MS = 1_000

/** Byte streams between threads. The reader pulls one batch at a time, which bounds memory use. */
export class Streams {
  readonly #channel: StreamChannel
  readonly #sources = new Map<StreamId, Source>()
  /**
   * Closes a stream when its reader is garbage-collected. Callers of `readSnapshot` are allowed to
   * drop the stream without closing it.
   */
  readonly #abandoned = new FinalizationRegistry<StreamId>((id) => {
    // Ignore errors, because the reader no longer exists.
    this.#channel.call('closeStream', id).catch(() => {})
  })
  #lastId = 0

  constructor(channel: StreamChannel) {
    this.#channel = channel
    channel.serve({ readStream: (id) => this.#read(id), closeStream: (id) => this.close(id) })
  }

  /**
   * Registers a stream for the other thread to read, and returns its ID. The stream can be read
   * only once.
   */
  offer(chunks: AsyncIterable<Uint8Array>): StreamId {
    this.#sources.set(++this.#lastId, { chunks })
    return this.#lastId
  }

  /** Reads a stream that the other thread registered with `offer`. */
  open(id: StreamId): AsyncIterableIterator<Uint8Array> {
    let batch: Chunks = { chunks: [], isLast: false }
    // Use a manual iterator, so that `return()` always closes the stream immediately. An async
    // generator would skip its `finally` block if iteration had not started, and would queue
    // `return()` behind a pending `next()`.
    const reader: AsyncIterableIterator<Uint8Array> = {
      [Symbol.asyncIterator]: () => reader,
      next: async () => {
        if (batch.chunks.length === 0 && !batch.isLast)
          batch = await this.#channel.call('readStream', id)
        const value = batch.chunks.shift()
        return value === undefined ? { done: true, value } : { done: false, value }
      },
      return: async () => {
        const { isLast } = batch
        batch = { chunks: [], isLast: true }
        if (!isLast) await this.#channel.call('closeStream', id)
        return { done: true, value: undefined }
      },
    }
    this.#abandoned.register(reader, id)
    return reader
  }

  /** Closes a stream that this thread registered with `offer`. */
  async close(id: StreamId): Promise<void> {
    const source = this.#sources.get(id)
    this.#sources.delete(id)
    await (source?.iterator ?? source?.chunks[Symbol.asyncIterator]())?.return?.()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closing = Promise.all(Array.from(this.#sources.keys(), (id) => this.close(id)))
    await new Promise<unknown>((resolve, reject) => {
      const stopTimer = runAfter(systemEnvironment(), CLOSE_GRACE_MS, () => resolve(undefined))
      closing.finally(stopTimer).then(resolve, reject)
    })
  }

  async #read(id: StreamId): Promise<Chunks> {
    const chunks: Uint8Array[] = []
    try {
      for (let bytes = 0; bytes < BATCH_BYTES && chunks.length < BATCH_CHUNKS;) {
        const source = this.#sources.get(id)
        if (source === undefined) throw new Error('the stream was closed before its last chunk')
        source.iterator ??= source.chunks[Symbol.asyncIterator]()
        const next = await source.iterator.next()
        if (next.done === true) {
          this.#sources.delete(id)
          return { chunks, isLast: true }
        }
        checkBytes('a chunk of a snapshot', next.value)
        // Copy the chunk, because `postMessage` would otherwise clone its entire underlying buffer.
        chunks.push(new Uint8Array(next.value))
        bytes += next.value.length
      }
      return { chunks, isLast: false }
    } catch (error) {
      await this.close(id)
      throw error
    }
  }
}
