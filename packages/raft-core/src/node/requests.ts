/** Request options and result types for node methods. */
import type { LogIndex, Term } from '../types.ts'
import type { Consistency } from './consistency.ts'

export interface Waiting {
  /**
   * Aborting this signal rejects the call with the abort reason. The request may still take effect.
   */
  readonly signal?: AbortSignal
}

export interface ProposeOptions extends Waiting {
  /**
   * A cancellation check: return false to drop the command. The node calls this function just
   * before appending or forwarding the command, which may be long after `propose`. It is called
   * again if a leader change causes a retry, and must not throw. It is cheaper than `signal`, but
   * cancellation is not immediate.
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
