/** Buffers the source's revisions from a single watch on the entire keyspace. */
import { EventEmitter, once } from 'node:events'
import { ClientError, Code } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import { ANY_KEY, type Source } from './source.ts'

/** The ordered events of one revision. */
export interface Revision {
  readonly number: number
  /** Never empty. */
  readonly events: readonly Event[]
  readonly bytes: number
}

/** Thrown when the source cluster has compacted the next revision to replicate. */
export class CompactedError extends Error {
  override readonly name = 'CompactedError'
  readonly revision: number

  constructor(revision: number) {
    super(`the cluster has compacted revision ${revision}`)
    this.revision = revision
  }
}

/**
 * Maximum batch size. A batch of this size fits in one Raft log entry with the default
 * `--max-request-bytes`.
 */
const BATCH_BYTES = 1 << 20
const READ_AHEAD_BYTES = 16 << 20
/** Upper bound on an event's encoding overhead, excluding the key and value. */
const EVENT_BYTES = 64

export function countBytes({ kv }: Event): number {
  return EVENT_BYTES + (kv?.key.length ?? 0) + (kv?.value.length ?? 0)
}

/**
 * Groups watch events by revision and queues the revisions in order. Consumers never see a partial
 * revision, because all events of a revision arrive in the same watch response.
 */
export class RevisionQueue {
  readonly #waiting: { number: number; events: Event[]; bytes: number }[] = []
  readonly #changes = new EventEmitter()
  readonly #batchBytes: number
  #bytes = 0
  /** The latest revision received from the watch. */
  #last: number

  constructor(after: number, batchBytes: number = BATCH_BYTES) {
    this.#batchBytes = batchBytes
    this.#last = after
  }

  /**
   * Watches the source and queues its events until the watch fails.
   *
   * The watch does not use etcd's `fragment` option. With that option, etcd recomputes the response
   * size for every event, which takes seconds for a large deletion.
   */
  async fill({ client }: Source, signal: AbortSignal): Promise<never> {
    // Require a leader, so that the watch fails instead of hanging if the member is partitioned.
    const metadata = { hasleader: 'true' }
    using watch = await client.raw.open('etcdserverpb.Watch/Watch', { signal, metadata })
    watch.send({
      create_request: { key: ANY_KEY, range_end: ANY_KEY, start_revision: this.#last + 1 },
    })
    for (;;) {
      const response = await watch.next()
      if (toSafeInteger(response?.compact_revision) > 0) throw new CompactedError(this.#last + 1)
      if (response === null || response.canceled)
        throw new ClientError({
          code: Code.UNAVAILABLE,
          message: response?.cancel_reason || 'the cluster closed the watch',
        })
      for (const event of response.events) this.#add(event)
      this.#changes.emit('added')
      // Stop reading while the queue is full. Unread events remain available in the source's
      // history.
      while (this.#bytes > READ_AHEAD_BYTES) await once(this.#changes, 'taken', { signal })
    }
  }

  /** Waits for the next revision, then dequeues as many as fit in a batch. */
  async take(signal: AbortSignal): Promise<readonly Revision[]> {
    signal.throwIfAborted()
    while (this.#waiting.length === 0) await once(this.#changes, 'added', { signal })
    let bytes = 0
    // Always include the first revision, because an oversized revision cannot be split.
    const beyond = this.#waiting.findIndex(
      (each, at) => (bytes += each.bytes) > this.#batchBytes && at > 0,
    )
    const batch = this.#waiting.splice(0, beyond < 0 ? Infinity : beyond)
    for (const each of batch) this.#bytes -= each.bytes
    this.#changes.emit('taken')
    return batch
  }

  #add(event: Event): void {
    const number = toSafeInteger(event.kv?.mod_revision)
    let revision = this.#waiting.at(-1)
    if (revision?.number !== number) {
      // Treat a skipped revision as compacted. Before etcd 3.5.16, a watch that starts at the
      // compaction revision silently omits that revision's deletions.
      if (number !== this.#last + 1) throw new CompactedError(this.#last + 1)
      this.#waiting.push((revision = { number, events: [], bytes: 0 }))
      this.#last = number
    }
    revision.events.push(event)
    revision.bytes += countBytes(event)
    this.#bytes += countBytes(event)
  }
}
