/**
 * The send queue of a watch stream, with backpressure: a slow client pauses its watchers. They then fall
 * behind, and catch up from the store's history, so the queue never drops an event and stays near its limit.
 */
import type { Task, TaskScheduler } from '@coracle/kv-state-machine'
import { assert } from '@coracle/raft-core'
import type { DuplexCall } from '../call/call.ts'
import type { EventCounts } from '../metrics/watch-metrics.ts'
import { type Encoded, countBytes } from '../../protocol/encoded.ts'
import { unexpected } from '../../protocol/errors.ts'

/** An estimate of the memory for each queued message, without its bytes. */
const MESSAGE_BYTES = 256

export interface WatchQueueOptions {
  readonly maxBytes: number
  readonly counts: EventCounts
  /** Encodes large messages in steps, between which other work runs. */
  readonly scheduler: TaskScheduler
  /** The queue is full: only responses that cannot be delayed should follow. */
  readonly pause: () => void
  /** Half of the queue has been sent. */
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
   * Several messages are being written that nothing may come between. The transport may take each one
   * within `write`, and resuming then would answer the client's next request at once.
   */
  #isInSequence = false
  /** Sends that must follow a large message that is still being encoded. Null if there is none. */
  #deferred: (() => void)[] | null = null

  constructor(call: Pick<DuplexCall<never, never>, 'write' | 'end'>, options: WatchQueueOptions) {
    this.#call = call
    this.#options = options
  }

  /** `events` is the number of events to count. */
  send(message: Encoded, events: number): void {
    if (this.#deferred !== null) {
      this.#deferred.push(() => this.send(message, events))
      return
    }
    const bytes = countBytes(message) + MESSAGE_BYTES
    this.#bytes += bytes
    this.#events += events
    this.#options.counts.pending += events
    this.#call.write(message, () => this.#sent(bytes, events))
    if (this.#bytes >= this.#options.maxBytes) this.#pause()
  }

  /**
   * Sends the fragments of a response, with nothing between them: etcd's Go client forgets the
   * fragments that it has when any other response arrives.
   */
  sendFragments(fragments: Iterable<Encoded>, events: number): void {
    this.#inSequence(() => this.#sendEach(fragments, events))
  }

  /** Encodes and sends large messages. Later sends wait for them, and the watchers are paused. */
  sendLong(messages: Task<readonly Encoded[]>, events: number): void {
    // A second one would replace the list of what waits for the first, and those responses would be lost.
    assert(this.#deferred === null, 'watchers are paused while a large message is encoded')
    this.#deferred = []
    this.#pause()
    this.#make(messages, events).catch((error: unknown) => this.#call.end(unexpected(error)))
  }

  /** The stream has ended. */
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

  /** The first fragment counts for the events of all. */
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
    // Resuming just below the limit would make the watchers fall behind again after a single message.
    const isFull = this.#bytes > this.#options.maxBytes / 2
    if (!this.#isPaused || this.#deferred !== null || this.#isInSequence || isFull) return
    this.#isPaused = false
    this.#options.resume()
  }
}
