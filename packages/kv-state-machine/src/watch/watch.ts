/**
 * Watch requests, events and streams.
 *
 * A watcher receives every change to its keys exactly once, in revision order, and each revision is
 * delivered atomically. A synced watcher receives events as the command is applied, or shortly
 * afterwards if prevKv needs a slow disk read. An unsynced watcher (one that started in the past or
 * was paused) catches up from history in batches, so slow watchers need no buffering.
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
   * The pair as of the previous revision; null if it did not exist, was not requested, or was
   * compacted.
   */
  readonly prevKv: KeyValue | null
}

/** A watcher's events for one or more complete revisions. */
export interface WatchBatch {
  /** All events up to this revision have been delivered. Resume from `revision + 1`. */
  readonly revision: number
  /** The events in revision and sub-revision order. Never empty. */
  readonly events: readonly WatchEvent[]
}

/**
 * Receives a watcher's events. Its methods run inside the state machine, so they must not throw or
 * call `apply` or `restore`. They may pause the stream.
 */
export interface WatchSink {
  events(batch: WatchBatch): void
  /**
   * Called when the watcher is cancelled because its next revision was compacted. `compactRevision`
   * is the oldest revision that can be watched.
   */
  compacted(compactRevision: number): void
  /**
   * Called when the watcher is cancelled by a disk read error. The client can resume on another
   * member. If omitted, the error is thrown from the scheduled callback.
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
   * Requests a progress notification for the current revision or a later revision. `listener` is
   * called as soon as all pending events are delivered. The request is dropped if a watcher is
   * still catching up at that point, or starts at a future revision.
   *
   * Concurrent requests may be merged, in which case only the latest listener is called. Streams
   * created by this package always have this method.
   */
  requestBookmark?(listener: (revision: number) => void): void
  /** Starts a watcher. Only `key` is required. The sink is never called synchronously. */
  watch(request: Init<WatchRequest, 'key'>, sink: WatchSink): Watcher
  /** Closes the stream, like `Symbol.dispose`. Always present on streams from this package. */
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
   * Schedules `turn` to run once, asynchronously. The callback replays history for all streams, so
   * it must run even if this stream has been disposed.
   */
  readonly schedule: (turn: () => void) => void
}
