/** The options of requests to a node, and the result of a command. */
import type { LogIndex, Term } from '../types.ts'
import type { Consistency } from './consistency.ts'

export interface Waiting {
  /** Ends the wait with the signal's reason. It does not cancel the request itself. */
  readonly signal?: AbortSignal
}

export interface ProposeOptions extends Waiting {
  /**
   * Called just before the command is appended or forwarded, which may be long after `propose`, and
   * again if a change of leader has lost it: if it returns false, the command is dropped. Must not
   * throw. Cheaper than `signal`, but it does not end the wait early.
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
