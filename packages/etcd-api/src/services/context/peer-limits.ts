/** Asks the other members what they accept. They can differ in their configuration and release. */
import { codecsOf } from '@coracle/etcd-protocol'
import type { LimitsResponse } from '@coracle/etcd-protocol/wire'
import type { NodeId, Peer } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import type { ResolvedOptions } from '../options/options.ts'

export const LIMITS_PATH = 'coracle.Inspection/Limits'
const RESPONSE_TIMEOUT_MS = 500

/**
 * Returns a function that queries all other members. If a member does not respond in time, its
 * previous response is used, or the member is skipped if it has never responded.
 */
export function peerLimits(options: ResolvedOptions): () => Promise<LimitsResponse[]> {
  const { node, forward, environment } = options
  const known = new Map<NodeId, LimitsResponse>()

  /** A response that arrives after the timeout is still cached for the next query. */
  const refresh = async (peer: Peer): Promise<void> => {
    const call = { leader: peer, path: `/${LIMITS_PATH}`, request: new Uint8Array(0) }
    const answer = await forward?.(call)
    if (answer && 'response' in answer)
      known.set(peer.id, codecsOf(LIMITS_PATH).responses.decode(answer.response))
  }

  return async () => {
    const { id: self, membership } = node.status()
    const others = membership.peers.filter(({ id }) => id !== self)
    const answered = new AbortController()
    const timeout = sleep(environment, RESPONSE_TIMEOUT_MS, answered.signal)
    await Promise.race([Promise.allSettled(others.map(refresh)), timeout])
    answered.abort()
    for (const id of known.keys()) if (!others.some((peer) => peer.id === id)) known.delete(id)
    return [...known.values()]
  }
}
