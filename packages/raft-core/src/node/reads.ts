import { RaftError } from '../errors.ts'
import type { NodeOptions } from '../options.ts'
import type { Raft, ReadOutcome } from '../protocol/raft.ts'
import type { LogIndex, NodeId } from '../types.ts'
import type { Consistency } from './consistency.ts'

interface Read {
  readonly deadline: number
  settled: boolean
  readonly resolve: (index: LogIndex) => void
  readonly reject: (reason: unknown) => void
}

interface Request {
  reads: readonly Read[]
  readonly tick: number
  readonly askedAtMs: number
}

/** After `index` is applied, everything acknowledged before `askedAtMs` is applied. */
interface Known {
  readonly index: LogIndex
  readonly askedAtMs: number
  readonly reads: readonly Read[]
}

/** Repeat a request after this many ticks without a reply. */
const RETRY_TICKS = 5

/**
 * The reads of one node (thesis 6.4): some wait for a read index from the leader, others until this
 * node has applied their index. All reads of one turn share one request (batching).
 *
 * A read index may be requested repeatedly, so a read that loses its leader retries with the next
 * one.
 */
export class Reads {
  readonly #options: Pick<NodeOptions, 'maxPendingReads'>
  /** Request an index in the next turn. */
  #fresh: Read[] = []
  /** Lost their leader: retry at the next tick, or when a new leader is known. */
  #again: Read[] = []
  /**
   * Waiting for the leader, by request id. Ids are never reused, so a late reply cannot confirm
   * another read.
   */
  readonly #asked = new Map<number, Request>()
  /** Waiting for this node to apply their index, in ascending order. */
  #known: Known[] = []
  /** The number of reads in the lists above. Includes aborted ones until they are removed. */
  #count = 0
  #requestId: number
  /**
   * The newest read index: the log up to there contains everything acknowledged before `askedAtMs`.
   */
  #confirmed = { index: 0, askedAtMs: Number.NEGATIVE_INFINITY }
  /** This node has applied everything acknowledged before this time. */
  #currentAsOfMs = Number.NEGATIVE_INFINITY

  constructor(options: Pick<NodeOptions, 'maxPendingReads'>, firstId: number) {
    this.#options = options
    this.#requestId = firstId
  }

  get wantsTurn(): boolean {
    return this.#fresh.length > 0
  }

  /** Waits until this node has applied `index`; if it is null, requests a read index first. */
  read(
    index: LogIndex | null,
    { deadline, signal }: { readonly deadline: number; readonly signal: AbortSignal | undefined },
  ): Promise<LogIndex> {
    const { maxPendingReads } = this.#options
    if (this.#count >= maxPendingReads)
      return Promise.reject(
        new RaftError('UNAVAILABLE', `${maxPendingReads} reads are already pending: retry later`),
      )
    return new Promise((resolve, reject) => {
      const finish = (): void => signal?.removeEventListener('abort', abort)
      const read: Read = {
        deadline,
        settled: false,
        resolve: (reached) => {
          finish()
          resolve(reached)
        },
        reject: (reason) => {
          finish()
          reject(reason)
        },
      }
      const abort = (): void => settle(read, signal?.reason)
      this.#count += 1
      if (index === null) this.#fresh.push(read)
      else this.#wait({ index, askedAtMs: Number.NEGATIVE_INFINITY, reads: [read] })
      signal?.addEventListener('abort', abort, { once: true })
    })
  }

  /** The index that satisfies the consistency level, or null if the leader must provide it. */
  indexFor(consistency: Consistency, nowMs: number): LogIndex | null {
    if (consistency === 'linearizable') return null
    if ('atLeast' in consistency) return consistency.atLeast
    const sinceMs = nowMs - consistency.maxLagMs
    if (this.#currentAsOfMs >= sinceMs) return 0
    const { index, askedAtMs } = this.#confirmed
    return askedAtMs >= sinceMs ? index : null
  }

  /** Sends one request for all reads since the last turn. */
  ask(raft: Raft, { tick, nowMs }: { readonly tick: number; readonly nowMs: number }): void {
    this.#requestId += 1
    this.#asked.set(this.#requestId, { reads: this.#fresh, tick, askedAtMs: nowMs })
    this.#fresh = []
    raft.readIndex(this.#requestId)
  }

  answered({ id, index }: ReadOutcome, appliedIndex: LogIndex): void {
    const request = this.#asked.get(id)
    if (request === undefined) return
    this.#asked.delete(id)
    if (index < 0) {
      this.#askAgain(request)
      return
    }
    const { askedAtMs } = request
    if (askedAtMs > this.#confirmed.askedAtMs) this.#confirmed = { index, askedAtMs }
    const known = { index, askedAtMs, reads: request.reads }
    // V8 keeps the deleted values of a Map alive until the next full garbage collection.
    request.reads = []
    if (index <= appliedIndex) this.#serve(known, appliedIndex)
    else this.#wait(known)
  }

  #wait(known: Known): void {
    let at = this.#known.length
    while (at > 0 && (this.#known[at - 1] as Known).index > known.index) at -= 1
    this.#known.splice(at, 0, known)
  }

  applied(index: LogIndex): void {
    let done = 0
    while (done < this.#known.length && (this.#known[done] as Known).index <= index) {
      this.#serve(this.#known[done] as Known, index)
      done += 1
    }
    if (done > 0) this.#known.splice(0, done)
  }

  /** The leader changed: repeats all pending requests. */
  retryAll(): void {
    for (const request of this.#asked.values()) this.#askAgain(request)
    this.#asked.clear()
    this.#retry()
  }

  #askAgain({ reads }: Request): void {
    // There may be more reads than a call can have arguments.
    for (const read of reads) this.#again.push(read)
  }

  /** Requests an index again for reads that lost their leader. */
  #retry(): void {
    if (this.#again.length === 0) return
    this.#fresh = this.#fresh.concat(this.#keep(this.#again))
    this.#again = []
  }

  expire(tick: number, leader: NodeId | null): void {
    for (const [id, request] of this.#asked) {
      if (request.tick + RETRY_TICKS > tick) break
      this.#asked.delete(id)
      this.#askAgain(request)
    }
    this.#retry()
    const unasked = (): RaftError =>
      new RaftError('UNAVAILABLE', 'no majority confirmed the read within the request timeout', {
        leader,
      })
    settleLate(this.#fresh, tick, unasked)
    this.#fresh = this.#keep(this.#fresh)
    const behind = (): RaftError =>
      new RaftError(
        'UNAVAILABLE',
        'this node did not apply the read index within the request timeout',
        { leader },
      )
    for (const { reads } of this.#known) settleLate(reads, tick, behind)
    this.#known = this.#known
      .map((known) => ({ ...known, reads: this.#keep(known.reads) }))
      .filter(({ reads }) => reads.length > 0)
  }

  stop(reason: RaftError): void {
    const asked = [...this.#asked.values()].map((request) => request.reads)
    const known = this.#known.map((entry) => entry.reads)
    for (const reads of [this.#fresh, this.#again, ...asked, ...known])
      for (const read of reads) settle(read, reason)
    this.#fresh = []
    this.#again = []
    this.#asked.clear()
    this.#known = []
    this.#count = 0
  }

  /** Removes reads that are settled. */
  #keep(reads: readonly Read[]): Read[] {
    const kept = reads.filter((read) => !read.settled)
    this.#count -= reads.length - kept.length
    return kept
  }

  #serve({ reads, askedAtMs }: Known, index: LogIndex): void {
    this.#currentAsOfMs = Math.max(this.#currentAsOfMs, askedAtMs)
    this.#count -= reads.length
    for (const read of reads) {
      if (read.settled) continue
      read.settled = true
      read.resolve(index)
    }
  }
}

function settleLate(reads: readonly Read[], tick: number, reason: () => RaftError): void {
  for (const read of reads) if (!read.settled && read.deadline <= tick) settle(read, reason())
}

function settle(read: Read, reason: unknown): void {
  if (read.settled) return
  read.settled = true
  read.reject(reason)
}
