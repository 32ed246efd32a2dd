/**
 * The send queue of a watch stream. If the client reads too slowly, its watchers are paused and
 * later catch up from the store's history. This bounds the queue without dropping events.
 */
import type { Task } from '@coracle/kv-state-machine'
import type { TaskScheduler } from '@coracle/kv-state-machine/internal'
import { assert } from '@coracle/raft-core/internal'
import type { DuplexCall } from '../call/call.ts'
import type { EventCounts } from '../metrics/watch-metrics.ts'
import { type Encoded, countBytes } from '../../protocol/encoded.ts'
import { unexpected } from '../../protocol/errors.ts'

/** Estimated memory overhead per queued message. */
const MESSAGE_BYTES = 256
/**
 * A message below this size can keep a whole block of Node's buffer pool alive. If the client is
 * behind, such a message is therefore copied into its own buffer.
 */
const MAX_POOLED_BYTES = 4 << 10
const BEHIND_SHARE = 1 / 32

export interface WatchQueueOptions {
  readonly maxBytes: number
  readonly counts: EventCounts
  /** Encodes large messages incrementally, yielding to the event loop. */
  readonly scheduler: TaskScheduler
  /**
   * Called when the queue is full. The caller should stop sending events until `resume` is called,
   * but may still send control responses.
   */
  readonly pause: () => void
  /** Called when the queue drains to half its limit. */
  readonly resume: () => void
}

export class WatchQueue {
  readonly #call: Pick<DuplexCall<never, never>, 'write' | 'end'>
  readonly #options: WatchQueueOptions
  #bytes = 0
  #events = 0
  #isPaused = false
  #isClosed = false
  /**
   * True while a group of messages, such as the fragments of one response, is being written.
   * Watchers must not be resumed during this time, or their events could end up between the
   * fragments.
   */
  #isInSequence = false
  /**
   * Send operations that are waiting for a large message to finish encoding. Null if no large
   * message is being encoded.
   */
  #deferred: (() => void)[] | null = null

  constructor(call: Pick<DuplexCall<never, never>, 'write' | 'end'>, options: WatchQueueOptions) {
    this.#call = call
    this.#options = options
  }

  /** Queues a message. `events` is its event count, for metrics. */
  send(message: Encoded, events: number): void {
    if (this.#deferred !== null) {
      this.#deferred.push(() => this.send(message, events))
      return
    }
    const bytes = countBytes(message) + MESSAGE_BYTES
    this.#bytes += bytes
    this.#events += events
    this.#options.counts.pending += events
    const isBehind = this.#bytes > this.#options.maxBytes * BEHIND_SHARE
    this.#call.write(isBehind && bytes < MAX_POOLED_BYTES ? withOwnBuffer(message) : message, () =>
      this.#sent(bytes, events),
    )
    if (this.#bytes >= this.#options.maxBytes) this.#pause()
  }

  /**
   * Sends all fragments of a response with nothing in between. etcd's Go client discards the
   * fragments received so far if any other response arrives.
   */
  sendFragments(fragments: Iterable<Encoded>, events: number): void {
    this.#inSequence(() => this.#sendEach(fragments, events))
  }

  /**
   * Encodes a large response in the background and then sends it. In the meantime, watchers are
   * paused and other responses are queued to preserve their order.
   */
  sendLong(messages: Task<readonly Encoded[]>, events: number): void {
    // Only one large response may be encoded at a time. A second call would overwrite `#deferred`
    // and lose the queued responses.
    assert(this.#deferred === null, 'watchers are paused while a large message is encoded')
    this.#deferred = []
    this.#pause()
    this.#make(messages, events).catch((error: unknown) => this.#call.end(unexpected(error)))
  }

  /** Called when the stream ends. */
  close(): void {
    this.#isClosed = true
    this.#options.counts.pending -= this.#events
  }

  async #make(messages: Task<readonly Encoded[]>, events: number): Promise<void> {
    const made = await this.#options.scheduler.run(this.#whileOpen(messages))
    const deferred = this.#deferred ?? []
    this.#deferred = null
    if (this.#isClosed) return
    this.#inSequence(() => {
      this.#sendEach(made, events)
      for (const send of deferred) send()
    })
  }

  #inSequence(send: () => void): void {
    this.#isInSequence = true
    try {
      send()
    } finally {
      this.#isInSequence = false
    }
    this.#maybeResume()
  }

  /**
   * Sends each fragment. The event count is passed only with the first one, so that metrics count
   * the events once.
   */
  #sendEach(fragments: Iterable<Encoded>, events: number): void {
    let uncounted = events
    for (const fragment of fragments) {
      this.send(fragment, uncounted)
      uncounted = 0
    }
  }

  *#whileOpen(messages: Task<readonly Encoded[]>): Task<readonly Encoded[]> {
    while (!this.#isClosed) {
      const step = messages.next()
      if (step.done === true) return step.value
      yield
    }
    return []
  }

  #sent(bytes: number, events: number): void {
    this.#bytes -= bytes
    if (this.#isClosed) return
    this.#events -= events
    this.#options.counts.pending -= events
    this.#options.counts.sent += events
    this.#maybeResume()
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#options.pause()
  }

  #maybeResume(): void {
    // Wait until the queue is half empty before resuming, to avoid pausing again after every
    // message.
    const isFull = this.#bytes > this.#options.maxBytes / 2
    if (!this.#isPaused || this.#deferred !== null || this.#isInSequence || isFull) return
    this.#isPaused = false
    this.#options.resume()
  }
}

function withOwnBuffer(message: Encoded): Uint8Array {
  return new Uint8Array(Buffer.concat([message].flat()))
}
