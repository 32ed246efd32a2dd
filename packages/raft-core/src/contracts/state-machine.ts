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
   * The index of the last command that the state machine has persisted, or 0 for an in-memory state
   * machine. The node reads this value once at startup and replays all later commands. A missing
   * value is treated as 0.
   */
  readonly durableIndex: LogIndex

  /**
   * Applies committed commands in order and returns one result for each, in the same order. The
   * result must not depend on how commands are grouped into calls.
   */
  apply(commands: readonly Command[]): readonly Result[] | Promise<readonly Result[]>

  /**
   * Does asynchronous work that must precede a snapshot, such as an encoding step that may fail.
   * Called before `canSnapshot`. Return undefined if there is nothing to prepare. If you return a
   * promise, the node stops applying commands until the promise resolves, then calls this method
   * again if a snapshot is still due.
   */
  prepareSnapshot?(): Promise<void> | undefined

  /**
   * Returns whether a snapshot can be taken now. If true, the node calls `snapshot` next. If false,
   * the log keeps growing and the node checks again in every run loop iteration. If this method is
   * omitted, snapshots are always allowed.
   */
  canSnapshot?(): boolean

  /**
   * Returns a point-in-time snapshot of the current state. To avoid blocking, serialize lazily as
   * the chunks are read.
   *
   * If declared as `async *snapshot()`, the method may read live state. The node then applies no
   * commands until the last chunk is read, which delays proposals and reads.
   *
   * A regular function must capture the state before returning, even if it returns a generator. A
   * returned generator starts immediately, but the state may change after its first `await` or
   * `yield`.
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
