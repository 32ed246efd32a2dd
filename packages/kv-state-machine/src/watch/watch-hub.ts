import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { forEachChange } from '../engine/log/change-log.ts'
import { eventOf, isWithin, visitChanges } from './history.ts'
import type { Sequence } from '../engine/ref.ts'
import type { Segment } from '../engine/log/segment.ts'
import type { Store } from '../engine/mvcc/store.ts'
import type { Task } from '../tasks/task.ts'
import { IntervalIndex } from './interval-index.ts'
import { RoundRobin } from './round-robin.ts'
import type {
  WatchBatch,
  WatchCounts,
  WatchEvent,
  WatchStream,
  WatchStreamOptions,
} from './watch.ts'
import { type Hub, Stream, type Watch } from './watcher.ts'

/** The pace at which watchers that are behind read the history. */
export interface ReplayPace {
  /** Changes read in one turn of the event loop, by all watchers together. */
  readonly changesPerTurn: number
  /** Size of keys and values in one batch. A larger revision gets a batch of its own. */
  readonly batchBytes: number
}

/** The maximum number of revisions in a batch, as in etcd. */
const BATCH_REVISIONS = 1000
/** Fixed cost of a read, in changes, so that a turn also ends if many watchers find nothing. */
const READ_COST = 8

/**
 * Fans out events to all watchers of one state machine. Synced watchers are found in the interval
 * tree when a revision is published, while its command is applied. Only after {@link replaceStore}
 * does publishing lag behind the store, and catches up in turns.
 *
 * A revision may contain a million changes, so its events are collected in batches and delivered
 * when they are complete. The same applies to reading from the history.
 *
 * A watcher is *behind* (etcd: unsynced) if it needs revisions that were already published: it
 * reads the history on its own, from `next` on. All other watchers have received everything
 * published.
 */
export class WatchHub implements Hub {
  readonly #pace: ReplayPace
  readonly #index = new IntervalIndex<Watch>()
  readonly #streams = new RoundRobin<Stream>()
  /** Streams with watchers that are behind, unless paused. */
  readonly #ready = new RoundRobin<Stream>()
  #store: Store
  /** The last published revision. */
  #published: number
  /** The revision whose events are being collected, or the last published one. */
  #collecting: number
  /** The position in the log up to which events were collected. */
  #position: Sequence
  /** The compacted revision at the time of collecting. */
  #compacted: number
  /** Streams with events of the revision being collected. */
  readonly #matched: Stream[] = []
  /**
   * The watcher in the middle of a revision: only one at a time, because its events are buffered.
   */
  #reading: Reading | null = null
  #isPublishing = false
  /** A command is being published in batches, and not visible to readers yet. */
  #isPublishingInBatches = false
  #isTurnScheduled = false

  constructor(store: Store, pace: ReplayPace) {
    this.#store = store
    this.#pace = pace
    this.#published = store.revision
    this.#collecting = store.revision
    this.#position = store.end
    this.#compacted = store.compactRevision
  }

  openStream(options: WatchStreamOptions): WatchStream {
    const stream = new Stream(this, options.schedule)
    this.#streams.add(stream)
    return stream
  }

  counts(): WatchCounts {
    let behind = 0
    for (const stream of this.#streams) behind += stream.behind.size
    return { streams: this.#streams.size, watchers: this.#index.size, behind }
  }

  get bookmark(): number | null {
    const isCurrent = this.#published === this.#store.revision && !this.#isPublishing
    return isCurrent ? this.#published : null
  }

  /** Publishes the changes of the last command. Called after each command. */
  publish(): void {
    const { revision } = this.#store
    if (revision === this.#published) return
    const isNext = revision === this.#published + 1
    if (this.#index.size === 0) this.#skip()
    else if (isNext && this.#collecting === this.#published) this.#publishBatch(Infinity)
    else this.#scheduleTurn()
  }

  /** Publishes a command with many changes in batches. */
  *publishInBatches(): Task<void> {
    const { revision } = this.#store
    if (this.#index.size === 0 || revision !== this.#published + 1) return
    this.#isPublishingInBatches = true
    for (;;) {
      this.#publishBatch(BATCH_SIZE)
      if (this.#published === revision) break
      yield
    }
    this.#isPublishingInBatches = false
    this.#scheduleTurn()
  }

  /** Switches to a restored store, whose history agrees with the old one where both have it. */
  replaceStore(store: Store): void {
    const published = this.#published
    this.#discardCollected()
    this.#reading = null
    this.#store = store
    if (this.#index.size === 0) return this.#skip()
    // Events that were already delivered are not repeated when the restored store reaches them
    // again.
    if (store.revision < published) this.#rewind(published)
    this.#restartCollecting()
    this.#scheduleTurn()
  }

  add(watch: Watch): void {
    if (this.#index.size === 0 && !this.#isPublishingInBatches) this.#skip()
    const seen = this.#isPublishingInBatches ? this.#published : this.#store.revision
    watch.next = watch.start > 0 ? watch.start : seen + 1
    this.#index.add(watch.bounds, watch)
    // Otherwise it would receive only the rest of the revision being collected.
    if (watch.next <= this.#collecting) watch.fallBehind(watch.next)
  }

  remove(watch: Watch): void {
    this.#index.remove(watch.bounds, watch)
    if (this.#reading?.watch === watch) this.#reading = null
  }

  removeStream(stream: Stream): void {
    this.#streams.delete(stream)
    this.#ready.delete(stream)
  }

  refresh(stream: Stream): void {
    if (stream.isPaused || stream.behind.size === 0) {
      this.#ready.delete(stream)
      if (this.#reading?.watch.stream === stream) this.#reading = null
      return
    }
    this.#ready.add(stream)
    this.#scheduleTurn()
  }

  #skip(): void {
    this.#discardCollected()
    this.#published = this.#store.revision
    this.#collecting = this.#published
    this.#position = this.#store.end
  }

  #restartCollecting(): void {
    this.#discardCollected()
    this.#collecting = this.#published
    this.#position = this.#store.endOfRevision(this.#published)
    this.#compacted = this.#store.compactRevision
  }

  #discardCollected(): void {
    for (const stream of this.#matched)
      for (let watch = stream.takeMatches(); watch !== null; watch = watch.takeNextMatch())
        watch.collected = null
    this.#matched.length = 0
  }

  #rewind(published: number): void {
    this.#published = this.#store.revision
    for (const stream of this.#streams) {
      for (const watch of stream.watches) {
        if (watch.isBehind && watch.next <= this.#published) continue
        watch.waitFor(watch.isBehind ? watch.next : published + 1)
      }
    }
  }

  /**
   * Collects events, and delivers each revision when it is complete. Stops at the limit, possibly
   * within a revision, and returns the cost.
   */
  #publishBatch(limit: number): number {
    const { compactRevision } = this.#store
    if (this.#published + 1 < compactRevision) {
      this.#skipCompacted()
      return 0
    }
    // Compaction removes prevKv: a revision must have it in all events or in none.
    if (compactRevision !== this.#compacted) this.#restartCollecting()
    let cost = 0
    let isWhole = true
    forEachChange(
      this.#store.log,
      { from: this.#position, to: this.#store.end },
      (segment, slot) => {
        if (cost >= limit) {
          isWhole = false
          return false
        }
        const main = segment.main(slot)
        if (main !== this.#collecting) {
          this.#deliver(this.#collecting)
          this.#collecting = main
        }
        this.#position = segment.sequenceAt(slot) + 1
        cost += Math.max(this.#collect(segment, slot), 1)
        return true
      },
    )
    if (isWhole) this.#deliver(this.#store.revision)
    return cost
  }

  /**
   * Unpublished revisions were compacted. Watchers that need them are cancelled when they try to
   * read.
   */
  #skipCompacted(): void {
    const next = this.#published + 1
    this.#skip()
    for (const stream of this.#streams) {
      for (const watch of stream.watches) {
        if (watch.isBehind || watch.next > this.#published) continue
        watch.fallBehind(Math.max(watch.next, next))
      }
    }
  }

  /** Collects the event of a change for its watchers, and returns their number. */
  #collect(segment: Segment, slot: number): number {
    let count = 0
    const main = segment.main(slot)
    const isDelete = segment.isTombstone(slot)
    // Created on demand, and shared by all watchers.
    let bare: WatchEvent[] | null = null
    let full: WatchEvent[] | null = null
    this.#index.forEach(segment.key(slot), (watch) => {
      if (watch.isBehind || main < watch.next || watch.excludes(isDelete)) return
      const { stream } = watch
      if (stream.isPaused) return watch.fallBehind(main)
      count += 1
      const events = watch.prevKv
        ? (full ??= [eventOf(this.#store, { segment, slot }, true)])
        : (bare ??= [eventOf(this.#store, { segment, slot }, false)])
      if (watch.collected === null) {
        if (stream.firstMatch === null) this.#matched.push(stream)
        stream.match(watch)
      }
      collect(watch, events)
    })
    return count
  }

  /**
   * Delivers all events of one revision, stream by stream, so that the messages of a stream can be
   * sent together.
   */
  #deliver(revision: number): void {
    this.#published = revision
    this.#collecting = revision
    this.#isPublishing = true
    let batch: WatchBatch = { revision, events: [] }
    for (const stream of this.#matched) {
      let next = stream.takeMatches()
      while (next !== null) {
        const watch = next
        next = watch.takeNextMatch()
        const events = watch.collected ?? []
        watch.collected = null
        if (watch.isEnded || watch.isBehind) continue
        if (batch.events !== events) batch = { revision, events }
        // A watcher notified earlier in this loop may have paused the stream.
        if (stream.isPaused) watch.fallBehind(revision)
        else watch.sink.events(batch)
      }
    }
    this.#isPublishing = false
    this.#matched.length = 0
  }

  #scheduleTurn(): void {
    const isIdle = this.#ready.size === 0 && this.#published === this.#store.revision
    if (this.#isTurnScheduled || isIdle) return
    const stream = this.#streams.next()
    if (stream === undefined) return
    this.#isTurnScheduled = true
    stream.schedule(() => this.#runTurn())
  }

  /**
   * Schedules streams round-robin, and the watchers within each stream, so that none waits for the
   * whole history of another.
   */
  #runTurn(): void {
    this.#isTurnScheduled = false
    if (this.#isPublishingInBatches) return
    let left = this.#pace.changesPerTurn
    if (this.#published < this.#store.revision) left -= this.#publishBatch(left)
    while (left > 0) {
      const reader = this.#reading?.watch
      const stream = reader?.stream ?? this.#ready.next()
      if (stream === undefined) break
      const watch = reader ?? stream.behind.next()
      if (watch !== undefined) left -= READ_COST + this.#replay(watch, left)
      this.refresh(stream)
    }
    this.#scheduleTurn()
  }

  /** Reads a part of the history for a watcher. Returns the number of changes read. */
  #replay(watch: Watch, limit: number): number {
    const { compactRevision } = this.#store
    if (watch.next < compactRevision) {
      this.#reading = null
      watch.cancel()
      watch.sink.compacted(compactRevision)
      return 0
    }
    const reading =
      this.#reading?.compactRevision === compactRevision ? this.#reading : this.#startReading(watch)
    const { revision, cost } = this.#readBatch(reading, limit)
    this.#reading = revision === null ? reading : null
    if (revision === null) return cost
    const { events } = reading
    watch.next = revision + 1
    if (revision === this.#published) watch.catchUp()
    if (events.length > 0) watch.sink.events({ revision, events })
    return cost
  }

  #startReading(watch: Watch): Reading {
    const { compactRevision } = this.#store
    const position = this.#store.endOfRevision(watch.next - 1)
    return { watch, compactRevision, position, current: 0, events: [], bytes: 0, revisions: 0 }
  }

  #readBatch(reading: Reading, limit: number): ReadProgress {
    const { watch, position: from } = reading
    const { bounds, prevKv } = watch
    const store = this.#store
    const { events } = reading
    const isRest = reading.current > 0
    let revision: number | null = this.#published
    let cost = 0
    visitChanges(store, { bounds, from, to: this.#position }, (segment, slot) => {
      const main = segment.main(slot)
      if (main !== reading.current) {
        const isFull =
          reading.bytes >= this.#pace.batchBytes || reading.revisions >= BATCH_REVISIONS
        if (cost >= limit || isFull || isRest) {
          revision = main - 1
          return false
        }
        reading.current = main
      } else if (cost >= limit) {
        revision = null
        return false
      }
      cost += 1
      reading.position = segment.sequenceAt(slot) + 1
      if (watch.excludes(segment.isTombstone(slot))) return true
      if (!isWithin(segment.key(slot), bounds)) return true
      const event = eventOf(store, { segment, slot }, prevKv)
      if (events[events.length - 1]?.kv.modRevision !== main) reading.revisions += 1
      events.push(event)
      reading.bytes += bytesOfEvent(event)
      return true
    })
    return { revision, cost }
  }
}

/** Adds an event for a watcher. The first array is shared, and copied for the second event. */
function collect(watch: Watch, events: WatchEvent[]): void {
  const { collected } = watch
  if (collected === null) watch.collected = events
  else if (collected.length === 1) watch.collected = [...collected, ...events]
  else collected.push(...events)
}

/** The events that a watcher has read from the history and not received yet. */
interface Reading {
  readonly watch: Watch
  /** The compacted revision at the start of the read. */
  readonly compactRevision: number
  readonly events: WatchEvent[]
  /** The position to continue from, */
  position: Sequence
  /** and its revision; 0 at the start. */
  current: number
  bytes: number
  revisions: number
}

interface ReadProgress {
  /** The last revision that was read completely; null within a revision. */
  readonly revision: number | null
  readonly cost: number
}

function bytesOfEvent({ kv, prevKv }: WatchEvent): number {
  const pair = kv.key.length + kv.value.length
  return prevKv === null ? pair : pair + prevKv.key.length + prevKv.value.length
}
