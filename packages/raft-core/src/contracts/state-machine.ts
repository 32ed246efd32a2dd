import type { LogIndex, Term } from '../types.ts'

/**
 * The replicated state machine: the application that applies committed commands (§2, §7).
 *
 * It must be deterministic: the same commands in the same order give the same state and the same
 * results on every node. So it uses no clock, no randomness, no I/O with varying results, and has
 * no failure that depends on one machine. A command that cannot be executed returns a result that
 * says so; an exception stops the node (fail-stop).
 *
 * The node makes one call at a time and awaits it. Only the chunks of a snapshot may be read while
 * later commands are applied.
 */
export interface StateMachine<Result = unknown> {
  /**
   * The last index whose effects survive a restart, or 0 for a state in memory. Read once, before
   * the first call; commands after it are applied again. In plain JavaScript, a missing one is 0.
   */
  readonly durableIndex: LogIndex

  /**
   * Applies committed commands in order and returns one result for each, in the same order. The
   * result must not depend on how commands are grouped into calls.
   */
  apply(commands: readonly Command[]): readonly Result[] | Promise<readonly Result[]>

  /**
   * Work that must precede a snapshot and should not block, such as an encoding that may fail.
   * Called before `canSnapshot`. Returns nothing if no work is left. After a promise, the node
   * applies nothing until it has resolved, and then asks again if a snapshot is still due.
   */
  prepareSnapshot?(): Promise<void> | undefined

  /**
   * Whether the state can be written now. If it returns true, `snapshot` is the next call. While it
   * returns false the log grows, and the node asks again in every turn. Default: always.
   */
  canSnapshot?(): boolean

  /**
   * The state after the last `apply`, not affected by later ones. The call must not block: the work
   * is done while the chunks are read.
   *
   * An `async *snapshot()` may read the current state instead: the node applies nothing until its
   * last chunk, so proposals and reads wait meanwhile. An ordinary function must capture the state
   * before it returns, even if it returns a generator: that runs up to its first `await` or `yield`
   * at once, and the rest of it sees later commands.
   */
  snapshot(): AsyncIterable<Uint8Array>

  /**
   * Replaces the whole state by that of a snapshot. Chunk boundaries may differ from those of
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
