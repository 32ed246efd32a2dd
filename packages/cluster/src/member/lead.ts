import { RaftError, type RaftNode, type Term, type Waiting } from '@coracle/raft-core'
import { AbortScope } from '@coracle/raft-core/internal'
import { checkFunction } from '@coracle/raft-core/checks'
import { type MemberContext, succeeds } from './context.ts'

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

export function leadOperation(
  node: RaftNode,
  context: Context,
  closing: AbortSignal,
): (work: (leadership: Leadership) => unknown, waiting?: Waiting) => Promise<void> {
  return async (work, waiting = {}) => {
    checkFunction('work', work)
    using scope = new AbortScope(context.lifetime.signal, closing, waiting.signal)
    await lead(node, context, work, scope.signal)
  }
}

/**
 * Runs `work` each time this node becomes leader. Returns once `work` finishes while the node is
 * still leader. Calls to `work` never overlap.
 */
async function lead(
  node: RaftNode,
  { settings, lifetime }: Context,
  work: (leadership: Leadership) => unknown,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const term = await awaitTerm(node, signal)
    if (term === null) return
    const ended = new AbortScope(signal)
    const watching = endWithTerm(node, term, ended)
    try {
      // Read barrier: the callback must see all entries committed by earlier leaders (§8).
      if (!(await succeeds(node.read({ signal: ended.signal })))) {
        // Wait before retrying. A read fails immediately if too many reads are pending, so the loop
        // would otherwise spin.
        await lifetime.sleep(settings.node.tickMs)
        continue
      }
      // The read also succeeds on a follower, and the signal may not have aborted yet.
      if (hasEnded(node, term, ended.signal)) continue
      await work({ signal: ended.signal, term })
      if (!hasEnded(node, term, ended.signal)) return
    } catch (error) {
      if (!hasEnded(node, term, ended.signal)) throw error
    } finally {
      ended.abort(new RaftError('STOPPED', 'the lead callback has finished'))
      await watching
    }
  }
}

/** Waits for leadership and returns the term, or null if the signal aborts or the node stops. */
async function awaitTerm(node: RaftNode, signal: AbortSignal): Promise<Term | null> {
  try {
    for await (const { role, term } of node.watch({ signal })) if (role === 'leader') return term
  } catch (error) {
    if (!signal.aborted) throw error
  }
  return null
}

async function endWithTerm(node: RaftNode, term: Term, ended: AbortController): Promise<void> {
  const { signal } = ended
  try {
    for await (const _ of node.watch({ signal })) if (hasEnded(node, term, signal)) break
  } catch (error) {
    if (!signal.aborted) throw error
  }
  ended.abort(new RaftError('NOT_LEADER', `this member lost leadership in term ${term}`))
}

/**
 * Checks whether this node has lost leadership since `term` began. Also checks the node's status,
 * because the signal aborts only after a short delay.
 */
function hasEnded(node: RaftNode, term: Term, signal: AbortSignal): boolean {
  const status = node.status()
  return signal.aborted || status.role !== 'leader' || status.term !== term
}
