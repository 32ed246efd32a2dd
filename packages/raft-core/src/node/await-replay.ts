import { RaftError } from '../errors.ts'
import type { RaftNode } from './node.ts'
import type { Waiting } from './requests.ts'

/**
 * Resolves once a restarted node has applied its log up to the persisted commit index, or has
 * stopped, in which case the result is false. Needs no other member, and has no timeout.
 */
export async function awaitReplay(node: RaftNode, waiting: Waiting): Promise<boolean> {
  for (;;)
    try {
      // Even the weakest read waits for that index.
      await node.read({ ...waiting, consistency: { atLeast: 0 } })
      return true
    } catch (error) {
      if (!(error instanceof RaftError) || waiting.signal?.aborted === true) throw error
      if (error.code === 'STOPPED') return false
    }
}
