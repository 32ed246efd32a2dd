import {
  RaftError,
  type RaftNode,
  runWhileLeader,
  type Term,
  type Waiting,
} from '@coracle/raft-core'
import { AbortScope, leadsIn } from '@coracle/raft-core/internal'
import { checkFunction } from '@coracle/raft-core/checks'
import type { MemberContext } from './context.ts'

/** Context passed to the `lead` callback for one leadership term. */
export interface Leadership {
  /** Aborts when this member loses leadership or closes, or when the caller's signal aborts. */
  readonly signal: AbortSignal
  /**
   * The Raft term. It increases with each new leader, so other systems can use it as a fencing
   * token.
   */
  readonly term: Term
}

type Context = Pick<MemberContext, 'settings' | 'lifetime'>

/** Unlike `runWhileLeader`, the operation ends once `work` finishes while the node is still leader. */
export function leadOperation(
  node: RaftNode,
  context: Context,
  closing: AbortSignal,
): (work: (leadership: Leadership) => unknown, waiting?: Waiting) => Promise<void> {
  return async (work, waiting = {}) => {
    checkFunction('work', work)
    using scope = new AbortScope(context.lifetime.signal, closing, waiting.signal)
    const task = async (term: Term, signal: AbortSignal): Promise<void> => {
      await work({ signal, term })
      if (!signal.aborted && leadsIn(node, term))
        scope.abort(new RaftError('STOPPED', 'the lead callback has finished'))
    }
    const { environment } = context.settings
    await runWhileLeader(node, task, { signal: scope.signal, environment })
  }
}
