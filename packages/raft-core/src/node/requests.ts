/** Request options and result types for node methods. */
import type { LogIndex, Position, Term } from '../types.ts'
import type { Consistency } from './consistency.ts'

export interface Waiting {
  /**
   * Aborting this signal rejects the call with the abort reason. The request may still take effect.
   */
  readonly signal?: AbortSignal | undefined
}

export interface ProposeOptions extends Waiting {
  /**
   * Return false from this callback to cancel the proposal. The node calls it just before each
   * attempt to append or forward the command, which may be long after `propose`. If it throws, the
   * proposal rejects with that error, and may still take effect. The callback has less overhead than
   * `signal`, but cancellation is not immediate.
   */
  readonly isWanted?: (() => boolean) | undefined
  /**
   * Lets a small command, such as a lease renewal, overtake the commands that this node is still
   * sending. From then on, the node also paces its other commands.
   *
   * @internal
   */
  readonly isUrgent?: boolean
  /**
   * Lets a node that lags resolve the proposal as soon as it knows that the command is committed.
   * The `result` is then undefined.
   *
   * @internal
   */
  readonly isCommitEnough?: boolean
  /**
   * Promises that the command is never modified, so that the node need not copy it.
   *
   * @internal
   */
  readonly isImmutable?: boolean
}

export interface ReadOptions extends Waiting {
  /** The consistency level. Default `linearizable`. */
  readonly consistency?: Consistency | undefined
}

/** The options of `backup`. With `consistency: { maxLagMs: Infinity }`, it needs no quorum, but may be stale. */
export interface BackupOptions extends ReadOptions {
  /**
   * Replaces the format, for `@coracle/cluster`.
   *
   * @internal
   */
  readonly encode?: (
    position: Position,
    chunks: AsyncIterable<Uint8Array>,
  ) => AsyncIterable<Uint8Array>
}

/** The log position of an applied command, and the value that the state machine returned for it. */
export interface Applied<Result> {
  readonly index: LogIndex
  readonly term: Term
  readonly result: Result
}

/** The options of `changeMembership`. */
export interface MembershipChangeOptions extends Waiting {
  /** Rejects the change unless this value equals the current `membershipIndex`. */
  readonly expectedIndex?: LogIndex | undefined
  /**
   * Removes or demotes a voter even if a majority of the remaining voters does not respond. The
   * cluster is then unavailable until such a majority is running. Default false.
   */
  readonly force?: boolean | undefined
  /**
   * Called just before the change is appended. If it returns false, the change is dropped.
   *
   * @internal
   */
  readonly isWanted?: () => boolean
  /**
   * Rejects instead of waiting for an election, for callers whose own checks would be outdated by then.
   *
   * @internal
   */
  readonly isImmediate?: boolean
}
