/**
 * Types for watch requests, events and streams.
 *
 * A watcher receives every change to its keys exactly once, in revision order. All events of a
 * revision are delivered together.
 *
 * A watcher that is up to date receives events when the command is applied, or slightly later if
 * `prevKv` needs a slow disk read or there are too many deliveries for one event-loop iteration. A
 * watcher that starts at a past revision or was paused reads the missed events from history. Events
 * are therefore never buffered for slow watchers.
 */
import type { Init } from '../commands/inits.ts'
import type { KeyInterval, KeyValue } from '../commands/types.ts'

export interface WatchRequest extends KeyInterval {
  /**
   * First revision to watch, which may be in the past or future. 0 or less means the next revision.
   */
  readonly startRevision: number
  /** Whether to include the previous key-value pair in each event. */
  readonly prevKv: boolean
  readonly noPut: boolean
  readonly noDelete: boolean
}

export interface WatchEvent {
  readonly type: 'put' | 'delete'
  /** The new pair. For a delete, only `key` and `modRevision` are set. */
  readonly kv: KeyValue
  /**
   * The key-value pair at the previous revision. Null if the key did not exist, `prevKv` was not
   * requested, or that revision was compacted.
   */
  readonly prevKv: KeyValue | null
}

/** A watcher's events for one or more complete revisions. */
export interface WatchBatch {
  /** All events up to this revision have been delivered. Resume from `revision + 1`. */
  readonly revision: number
  /** The events in revision and sub-revision order. Never empty. */
  readonly events: readonly WatchEvent[]
  /**
   * If present, `events` is the concatenation of these arrays, and is created when it is first read.
   * Watchers of overlapping ranges share most of the arrays.
   *
   * @internal
   */
  readonly chunks?: readonly (readonly WatchEvent[])[]
}

/**
 * Receives a watcher's events. Its methods run inside the state machine, so they must not call
 * `apply` or `restore`. They may pause the stream. If `events` throws or rejects, the watcher is
 * cancelled, and `failed` receives the error. Errors that it cannot receive become process warnings.
 */
export interface WatchSink {
  events(batch: WatchBatch): void
  /**
   * Called when the watcher is cancelled because its next revision was compacted. `compactRevision`
   * is the oldest revision that can be watched.
   */
  compacted(compactRevision: number): void
  /**
   * Called when a disk read error cancels the watcher. The client can resume the watch on another
   * member. If this method is not provided, the background callback that was passed to the stream's
   * `schedule` option throws the error.
   */
  failed?(error: unknown): void
}

export interface Watcher {
  /**
   * The revision to report in a progress notification: all events up to this revision have been
   * delivered. Null if the watcher is catching up, starts at a future revision or is cancelled.
   */
  readonly bookmark: number | null
  /** The next revision to replay from history, or null if the watcher is up to date. */
  readonly behindFrom?: number | null
  /** Cancels the watcher, so that it receives no more callbacks. Idempotent. */
  cancel(): void
}

/**
 * A group of watchers that share a connection, and are paused and resumed together. Disposing the
 * stream cancels all of its watchers.
 */
export interface WatchStream extends Disposable {
  /**
   * The revision to report in a progress notification for the whole stream. Null if the stream has
   * no watchers, or if {@link Watcher.bookmark} is null for any watcher.
   */
  readonly bookmark: number | null
  /**
   * Requests a progress notification. Once all pending events have been delivered, `listener` is
   * called with the revision that the stream has reached. The request is ignored if any watcher is
   * still catching up or is waiting for a future start revision.
   *
   * If several requests are pending, they may be coalesced, in which case only the latest listener
   * is called. Streams created by this package always implement this method.
   */
  requestBookmark?(listener: (revision: number) => void): void
  /** Starts a watcher. Only `key` is required. The sink is never called synchronously. */
  watch(request: Init<WatchRequest, 'key'>, sink: WatchSink): Watcher
  /**
   * Closes the stream, like `Symbol.dispose`. Streams created by this package always implement this
   * method.
   */
  close?(): void
  /**
   * Pauses delivery to apply backpressure. After {@link resume}, watchers catch up from history.
   */
  pause(): void
  resume(): void
}

export interface WatchCounts {
  readonly streams: number
  readonly watchers: number
  /** Number of unsynced watchers, which are catching up from history (etcd's "slow watchers"). */
  readonly behind: number
}

export interface WatchStreamOptions {
  /**
   * Runs a callback once, asynchronously. The callback does work for all streams, so it must run
   * even if this stream has been disposed.
   */
  readonly schedule: (turn: () => void) => void
}
