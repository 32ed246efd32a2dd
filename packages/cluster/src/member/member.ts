import type { NodeId, RaftNode, ReadOptions, Waiting } from '@coracle/raft-core'
import type { Health } from '../health.ts'
import type { Leadership } from './lead.ts'

/** A node whose membership is managed for it. */
export interface Member<Result = unknown> extends AsyncDisposable {
  /** The node, for proposals, reads and its status. The member disposes it. */
  readonly node: RaftNode<Result>

  /**
   * Resolves when the member has stopped and released its port and directory: with null after
   * `close`, with a `RaftError` of code `REMOVED` after its removal, else with the failure.
   */
  readonly stopped: Promise<Error | null>

  /**
   * Removes the member with this id permanently, for example one whose machine is gone. Works on
   * every member. Rejects with a `RaftError`: `MEMBERSHIP_CHANGE_REFUSED` for an unknown id or the
   * last member; `OUTCOME_UNKNOWN` after the request timeout, and then the call can be repeated.
   */
  remove(id: NodeId, options?: Waiting): Promise<void>

  /** Removes this member permanently, and closes it. Rejects as `remove` does. */
  leave(options?: Waiting): Promise<void>

  /**
   * Hands its vote to a learner if one is ready, hands leadership over and stops, but stays a member:
   * for restarts. The same as disposal.
   */
  close(): Promise<void>
}

/** What a service needs to run a member, whatever its state machine. */
export interface Operations {
  /**
   * The health as far as this member knows it, without a request: for probes and metrics. Only the
   * leader knows `tolerance`, `lag` and `silentMs`.
   */
  health(): Health

  /** The same with the knowledge of the leader, for which it waits up to an election timeout. */
  fetchHealth(options?: Waiting): Promise<Health>

  /**
   * Runs `work` whenever this member becomes the leader, once it has applied all earlier writes. The
   * work must end when its signal aborts, and what it throws after that counts as its end. A leader
   * that is cut off notices that up to two election timeouts late, so two runs can overlap.
   *
   * Resolves when `work` returns while the member still leads, when the member stops, or when
   * `signal` aborts. Rejects if `work` throws while the member leads.
   *
   * @example
   * await member.lead(async ({ signal }) => {
   *   while (!signal.aborted) await sendPendingMail(signal)
   * })
   */
  lead(work: (leadership: Leadership) => unknown, options?: Waiting): Promise<void>

  /**
   * A backup with a checksum, for `restoreBackup` and `readBackup`. It has every write that was
   * acknowledged before its first chunk was asked for. Works on every member; without a majority,
   * pass `consistency: { atLeast: 0 }`. The chunks fail as `node.read` and `node.snapshot` do.
   * The result is also a `Readable` of Node, which a web framework can send.
   *
   * @example
   * await pipeline(member.backup(), createWriteStream('orders.backup'))
   */
  backup(options?: ReadOptions): AsyncIterable<Uint8Array>
}

/** The result of `startMember`. */
export interface RunningMember<Result = unknown> extends Member<Result>, Operations {
  /**
   * The first half of `close`, for a package that drains its calls before the second. The member is
   * no longer ready, ends the work of `lead` and hands its vote over, while its node serves on.
   * Never rejects: `close` reports a failure.
   *
   * @internal
   */
  retire?(): Promise<void>
}
