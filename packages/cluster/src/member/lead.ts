import { RaftError, type RaftNode, type Term } from '@coracle/raft-core'
import { type Parts, succeeds } from './parts.ts'

/** One term as the leader. */
export interface Leadership {
  /** Aborts when this member no longer leads, when it closes, or with the signal of the call. */
  readonly signal: AbortSignal
  /** Greater for every later leader, so another system can refuse the writes of an earlier one. */
  readonly term: Term
}

/** Runs `work` in each term of this node as the leader, one run at a time, until it ends by itself. */
export async function lead(
  node: RaftNode,
  { settings, lifetime }: Parts,
  work: (leadership: Leadership) => unknown,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const term = await awaitTerm(node, signal)
    if (term === null) return
    const ended = new AbortController()
    const end = (): void => ended.abort(signal.reason)
    signal.addEventListener('abort', end)
    const watching = endWithTerm(node, term, ended)
    try {
      // The work must see all that earlier leaders have committed (§8).
      if (!(await succeeds(node.read({ signal: ended.signal })))) {
        // A full queue refuses at once, and empties only if the event loop runs.
        await lifetime.sleep(settings.node.tickMs)
        continue
      }
      await work({ signal: ended.signal, term })
      if (!hasEnded(node, term, ended.signal)) return
    } catch (error) {
      if (!hasEnded(node, term, ended.signal)) throw error
    } finally {
      signal.removeEventListener('abort', end)
      ended.abort(new RaftError('STOPPED', 'the work of the leader has ended'))
      await watching
    }
  }
}

/** Null if the signal aborts or the node stops first. */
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
  ended.abort(new RaftError('NOT_LEADER', `this member no longer leads in term ${term}`))
}

/** A call of the work may fail with the term before the watcher has seen its end. */
function hasEnded(node: RaftNode, term: Term, signal: AbortSignal): boolean {
  const status = node.status()
  return signal.aborted || status.role !== 'leader' || status.term !== term
}
