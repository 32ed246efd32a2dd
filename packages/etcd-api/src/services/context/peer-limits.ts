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
  const waits = new Map<NodeId, Promise<unknown>>()

  /** A response that arrives after the timeout is still cached for the next query. */
  const refresh = async (peer: Peer): Promise<void> => {
    const call = { leader: peer, path: `/${LIMITS_PATH}`, request: new Uint8Array(0) }
    const answer = await forward?.(call)
    if (answer && 'response' in answer)
      known.set(peer.id, codecsOf(LIMITS_PATH).responses.decode(answer.response))
  }

  /** Queries share a request and its timeout, so a frozen member takes only one connection. */
  const ask = (peer: Peer): Promise<unknown> => {
    let wait = waits.get(peer.id)
    if (wait === undefined) {
      const ended = new AbortController()
      const end = (): void => {
        waits.delete(peer.id)
        ended.abort()
      }
      wait = sleep(environment, RESPONSE_TIMEOUT_MS, ended.signal)
      waits.set(peer.id, wait)
      refresh(peer).then(end, end)
    }
    return wait
  }

  return async () => {
    const { id: self, membership } = node.status()
    const others = membership.peers.filter(({ id }) => id !== self)
    await Promise.all(others.map(ask))
    for (const id of known.keys()) if (!others.some((peer) => peer.id === id)) known.delete(id)
    return [...known.values()]
  }
}
