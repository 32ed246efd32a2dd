/**
 * Watches: requests, events and streams.
 *
 * A watcher receives every change of its keys from a revision on: in the order of revisions, each
 * once, without gaps, and all changes of one revision together. A synced watcher receives them
 * while the command is applied, or right after it if a slow disk has a previous pair.
 * One that is behind (because it starts in the past or its stream was
 * paused) reads the missed changes from the history in batches, so that a slow watcher costs no
 * memory.
 */
import type { Init } from '../commands/inits.ts'
import type { KeyInterval, KeyValue } from '../commands/types.ts'

export interface WatchRequest extends KeyInterval {
  /** The first revision to receive, in the past or future; 0 or less to start with the next one. */
  readonly startRevision: number
  /** Include the previous pair in each event. */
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

/** All events of a watcher for one or more complete revisions. */
export interface WatchBatch {
  /** The watcher has received everything up to this revision, and can resume from the next. */
  readonly revision: number
  /** Ordered by revision, and by change within a revision. Never empty. */
  readonly events: readonly WatchEvent[]
}

/**
 * Receives the events of a watcher. Called while a command is applied or history is read, so it
 * must not throw and must not call the state machine's `apply` or `restore`; it may pause its
 * stream.
 */
export interface WatchSink {
  events(batch: WatchBatch): void
  /**
   * The watcher was cancelled because its next revision is compacted. `compactRevision` is the
   * lowest revision that can be watched.
   */
  compacted(compactRevision: number): void
  /**
   * The watcher was cancelled because its next events cannot be read from the disk. It can resume at
   * another member. Without this method, the error is thrown from the turn.
   */
  failed?(error: unknown): void
}

export interface Watcher {
  /**
   * The revision up to which the watcher has received everything (etcd: progress notification);
   * null if it is behind, waits for a start in the future, or has ended.
   */
  readonly bookmark: number | null
  /** The first revision that the watcher has yet to read from the history; null unless it is behind. */
  readonly behindFrom?: number | null
  /** Cancels the watcher: its sink is not called again. Idempotent. */
  cancel(): void
}

/**
 * Watchers that share a connection, and thus backpressure. Disposing the stream cancels them all.
 */
export interface WatchStream extends Disposable {
  /** The {@link Watcher.bookmark} of all watchers together; null if there are none. */
  readonly bookmark: number | null
  /**
   * Calls `listener` with a bookmark of at least the current revision: at once, or after the events
   * that still wait for the disk. Never calls it if a watcher is behind then, or starts in the future.
   * Requests that wait together may share a call of the last listener. Every stream of this package
   * has it.
   */
  requestBookmark?(listener: (revision: number) => void): void
  /** Starts a watcher; all fields but `key` may be left out. Its sink is not called before this returns. */
  watch(request: Init<WatchRequest, 'key'>, sink: WatchSink): Watcher
  /** The same as disposal. Every stream of this package has it. */
  close?(): void
  /**
   * Backpressure: no sink is called until {@link resume}, after which the watchers read what they
   * missed.
   */
  pause(): void
  resume(): void
}

export interface WatchCounts {
  readonly streams: number
  readonly watchers: number
  /**
   * Watchers that read the history, because they started in the past or were paused (etcd: slow
   * watchers).
   */
  readonly behind: number
}

export interface WatchStreamOptions {
  /**
   * Runs `turn` once, asynchronously. A turn reads history for some watchers that are behind, on
   * any stream, and then schedules the next turn. So `turn` must run even if this stream has been
   * disposed.
   */
  readonly schedule: (turn: () => void) => void
}
