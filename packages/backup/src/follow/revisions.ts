/** The revisions of the source, read ahead from one watch of all keys. */
import { EventEmitter, once } from 'node:events'
import { ClientError, Code } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import { ANY_KEY, type Source } from './source.ts'

/** All changes of one write, in their order. */
export interface Revision {
  readonly number: number
  /** At least one. */
  readonly events: readonly Event[]
  readonly bytes: number
}

/** The source no longer has the revision that the copy needs next. */
export class CompactedError extends Error {
  override readonly name = 'CompactedError'
  readonly revision: number

  constructor(revision: number) {
    super(`the cluster has compacted revision ${revision}`)
    this.revision = revision
  }
}

/** Fits into one log entry at the default of --max-request-bytes. */
const BATCH_BYTES = 1 << 20
const READ_AHEAD_BYTES = 16 << 20
/** More than the encoding of an event takes beside key and value. */
const EVENT_BYTES = 64

export function countBytes({ kv }: Event): number {
  return EVENT_BYTES + (kv?.key.length ?? 0) + (kv?.value.length ?? 0)
}

/**
 * The waiting revisions are whole and consecutive. They are whole because a response without
 * fragments never splits a revision, and all its events are added before anybody can take one.
 */
export class RevisionQueue {
  readonly #waiting: { number: number; events: Event[]; bytes: number }[] = []
  readonly #changes = new EventEmitter()
  #bytes = 0
  /** The newest revision that has arrived, whether or not it has been taken. */
  #last: number

  constructor(after: number) {
    this.#last = after
  }

  /**
   * Fills the queue until the watch fails. It asks for no fragments: etcd measures a fragment again for each
   * event that it adds, which takes seconds for a large deletion.
   */
  async fill({ client }: Source, signal: AbortSignal): Promise<never> {
    // A member that is cut off from its leader then ends the watch, instead of falling silent.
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
          message: response?.cancel_reason || 'the cluster has ended the watch',
        })
      for (const event of response.events) this.#add(event)
      this.#changes.emit('added')
      // A slow copy must not fill the memory. The source keeps the history meanwhile.
      while (this.#bytes > READ_AHEAD_BYTES) await once(this.#changes, 'taken', { signal })
    }
  }

  /** The next revision, and those after it that have arrived and fit into a batch. */
  async take(signal: AbortSignal): Promise<readonly Revision[]> {
    signal.throwIfAborted()
    while (this.#waiting.length === 0) await once(this.#changes, 'added', { signal })
    let bytes = 0
    // The first revision is taken whatever its size, because a revision cannot be split.
    const beyond = this.#waiting.findIndex(
      (each, at) => (bytes += each.bytes) > BATCH_BYTES && at > 0,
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
      // Before 3.5.16, a watch from the compacted revision silently lacks the deletions of that revision.
      if (number !== this.#last + 1) throw new CompactedError(this.#last + 1)
      this.#waiting.push((revision = { number, events: [], bytes: 0 }))
      this.#last = number
    }
    revision.events.push(event)
    revision.bytes += countBytes(event)
    this.#bytes += countBytes(event)
  }
}
