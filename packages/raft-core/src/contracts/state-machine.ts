import type { LogIndex, Term } from '../types.ts'

/**
 * The replicated state machine: the application code that applies committed commands (§2, §7).
 *
 * It must be deterministic: the same command sequence must produce the same state and results on
 * every node. It must not depend on clocks, randomness, non-deterministic I/O or machine-specific
 * failures. An exception stops the node (fail-stop), so distinguish two kinds of bad command:
 *
 * - An invalid command, which every version rejects. Report it through its result.
 * - An unknown command, which a later version may apply. Throw an {@link UnknownCommandError}, because
 *   skipping the command would make this member differ from the others permanently.
 *
 * Calls never overlap. Only snapshot chunks may be read while later commands are applied.
 *
 * A new state machine must be empty. Other members rebuild the state from the log, so they never
 * receive data that was put into it by other means. To start from existing data, call
 * {@link bootstrapFromState}. Each node and each restart needs a new instance: a node fails with a
 * TypeError rather than apply commands to the same state twice.
 */
export interface StateMachine<Result = unknown> {
  /**
   * The index of the last command that the state machine has persisted, or 0 for an in-memory state
   * machine. The node replays all later commands at startup. A missing value is treated as 0.
   *
   * Keep the value up to date, for example in a getter. The node reads it again after `restore`, so
   * that it applies no command twice if the snapshot includes later commands than it should. That
   * check needs the value to change, so the node can only warn if a crash makes it repeat a restore.
   */
  readonly durableIndex: LogIndex

  /**
   * The value that `saveSyncPoint` last stored, or null if there is none. The node reads it once at
   * startup, and rejects a state that belongs to another node or does not fit the log.
   */
  readonly syncPoint?: string | null

  /**
   * Stores `syncPoint` in the state, and makes it and all applied commands durable. The sync point
   * must not become durable before those commands do. An exception stops the node.
   *
   * Implement this method and `syncPoint` if the state is in a database. The node then calls it to
   * compact the log, and calls `snapshot` only for a follower, a backup or `node.snapshot()`. A power
   * failure may roll back commands that were applied later, together with `durableIndex`.
   */
  saveSyncPoint?(syncPoint: string): void | Promise<void>

  /**
   * Called once by `startNode`, before it changes anything. Throw to reject an instance that another
   * node has used, whose commands would be applied twice. If startup fails later, the node calls
   * the returned function, and has applied no command.
   *
   * `warn` passes a warning of the state machine to the node's `onWarning`.
   */
  attach?(warn?: (message: string, code: string) => void): () => void

  /**
   * Applies committed commands in order and returns one result for each, in the same order. The
   * result must not depend on how commands are grouped into calls, and `commands` may be empty.
   * A result that is a promise stops the node: an async `apply` must await each command in turn.
   * Callers receive their results after the whole call, so return copies of any state that later
   * commands change.
   *
   * It must have no side effects outside the state, because every member and every replay repeats them.
   * It must not call the node, which cannot complete a request such as `propose` until `apply` returns.
   *
   * The request timeout should be at least twenty times the longest call, so by default a call should take
   * at most 0.35 s. Longer calls can cause dropped proposals and leadership transfers, even under a
   * light load. Raise `requestTimeoutTicks`, or lower `maxApplyBytes` if large batches make the calls long.
   * If each call has a fixed cost, a lower `maxApplyBytes` only reduces the throughput.
   */
  apply(commands: readonly Command[]): readonly Result[] | Promise<readonly Result[]>

  /**
   * An optional hook for asynchronous work that must finish before a snapshot is taken. It is
   * called before `canSnapshot`.
   *
   * Return undefined if the state machine is ready. Otherwise, return a promise. The node stops
   * applying commands until the promise resolves, and then calls this hook again if it still needs
   * a snapshot. If it does not, `apply` or `restore` follows, and must discard what was prepared.
   */
  prepareSnapshot?(): Promise<void> | undefined

  /**
   * Returns whether a snapshot can be taken now. If true, the node calls `snapshot` next. If false,
   * the log keeps growing and the node checks again in every run loop iteration. If this method is
   * omitted, snapshots are always allowed.
   */
  canSnapshot?(): boolean

  /**
   * Returns a point-in-time snapshot of the current state. To avoid blocking the event loop,
   * serialize the state lazily as the chunks are read. There are two ways to implement this method:
   *
   * - As an async generator (`async *snapshot()`). The node applies no commands until the last
   *   chunk is read, so the state cannot change. Proposals and reads are delayed in the meantime.
   * - As a regular function. The node keeps applying commands, so the function must capture the
   *   state before it returns. If it returns a generator, the state may change after that
   *   generator's first `await` or `yield`. If starting a read is asynchronous, start it in
   *   `prepareSnapshot`.
   *
   * If this method, `prepareSnapshot` or reading a chunk fails, the node warns, keeps running and
   * tries again later. The failure must therefore leave the state unchanged. The node also abandons
   * a stream that produces nothing for 60 election timeouts, if it blocks commands, compaction or a
   * follower that needs a snapshot.
   */
  snapshot(): AsyncIterable<Uint8Array>

  /**
   * Replaces the entire state with a snapshot. Chunk boundaries may differ from those produced by
   * `snapshot`. The node fails if this method resolves without reading from a snapshot that has data.
   *
   * With `saveSyncPoint`, this method need not be atomic or durable: the node calls it again at each
   * start until it has saved a sync point.
   */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>
}

/** A committed command with its log position. */
export interface Command {
  readonly index: LogIndex
  readonly term: Term
  /**
   * A view into a buffer that may also hold other commands, so respect its `byteOffset`, and never
   * modify or transfer the buffer. Retaining the view retains the buffer: at most 8 KiB for a small
   * command on a leader that proposed it, and a whole message or storage read elsewhere. Copy any
   * bytes that the state keeps.
   */
  readonly data: Uint8Array
}
