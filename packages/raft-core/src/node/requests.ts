/** Request options and result types for node methods. */
import type { LogIndex, Term } from '../types.ts'
import type { Consistency } from './consistency.ts'

export interface Waiting {
  /** Rejects the call with the abort reason. The request itself may still take effect. */
  readonly signal?: AbortSignal
}

export interface ProposeOptions extends Waiting {
  /**
   * Return false to drop the command. Called just before the command is appended or forwarded,
   * which may be long after `propose`, and again before a retry after a leader change. Must not
   * throw. Cheaper than `signal`, but does not reject the call immediately.
   */
  readonly isWanted?: () => boolean
}

export interface ReadOptions extends Waiting {
  /** The consistency level. Default `linearizable`. */
  readonly consistency?: Consistency
}

/** The outcome of a command: its log position, and the result of the state machine. */
export interface Applied<Result> {
  readonly index: LogIndex
  readonly term: Term
  readonly result: Result
}
