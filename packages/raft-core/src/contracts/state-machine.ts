import type { LogIndex, Term } from '../types.ts'

/**
 * The replicated state machine: the application code that applies committed commands (§2, §7).
 *
 * It must be deterministic: the same command sequence must produce the same state and results on
 * every node. It must not depend on clocks, randomness, non-deterministic I/O or machine-specific
 * failures. Report a failed command through its result, because an exception stops the node
 * (fail-stop).
 *
 * Calls never overlap. Only snapshot chunks may be read while later commands are applied.
 */
export interface StateMachine<Result = unknown> {
  /**
   * The last applied index that survives a restart, or 0 for an in-memory state machine. Read once
   * at startup; later commands are replayed. Defaults to 0 if omitted in plain JavaScript.
   */
  readonly durableIndex: LogIndex

  /**
   * Applies committed commands in order and returns one result for each, in the same order. The
   * result must not depend on how commands are grouped into calls.
   */
  apply(commands: readonly Command[]): readonly Result[] | Promise<readonly Result[]>

  /**
   * Prepares a snapshot asynchronously, for example by running an encoding step that may fail.
   * Called before `canSnapshot`. Return undefined if no work remains. If it returns a promise, the
   * node pauses applying until it resolves, then calls this method again if a snapshot is still
   * due.
   */
  prepareSnapshot?(): Promise<void> | undefined

  /**
   * Whether a snapshot can be taken now. If true, `snapshot` is called next. If false, the log
   * keeps growing and the node checks again in every run loop iteration. Assumed true if omitted.
   */
  canSnapshot?(): boolean

  /**
   * Returns a point-in-time snapshot of the state as of the last `apply`. Must not block: serialize
   * lazily, as the chunks are read.
   *
   * An `async *snapshot()` generator may read live state. The node then pauses applying until the
   * last chunk, which delays proposals and reads. A regular function must capture the state before
   * it returns, even if it returns a generator. Such a generator runs immediately up to its first
   * `await` or `yield`, but observes later commands after that.
   */
  snapshot(): AsyncIterable<Uint8Array>

  /**
   * Replaces the entire state with a snapshot. Chunk boundaries may differ from those produced by
   * `snapshot`.
   */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>
}

/** A committed command with its log position. */
export interface Command {
  readonly index: LogIndex
  readonly term: Term
  readonly data: Uint8Array
}
