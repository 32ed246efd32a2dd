/**
 * Computes the minimum transaction limits across all members. A larger transaction could stall a
 * member or be rejected by the leader.
 */
import { codecsOf } from '@coracle/etcd-protocol'
import type { LimitsResponse } from '@coracle/etcd-protocol/wire'
import type { NodeId, Peer } from '@coracle/raft-core'
import * as errors from '../../protocol/errors.ts'
import { sleep } from '../call/sleep.ts'
import type { ServiceContext } from '../context/context.ts'
import type { LeaderCalls } from '../context/leader-calls.ts'
import { type Method, unary } from '../context/method.ts'
import { type EtcdLimits, resolveLimits } from '../options/limits.ts'

const PATH = 'coracle.Inspection/Limits'
const ANSWER_MS = 500
const MAX_UINT32 = 2 ** 32 - 1

/**
 * If a member does not respond, its last known limits are used. A member whose limits are unknown
 * is ignored.
 */
export function commonLimits(context: ServiceContext, calls: LeaderCalls): Method {
  const { node, forward, environment, limits } = context.options
  const own = toResponse(limits)
  const known = new Map<NodeId, LimitsResponse>()
  calls.accept(PATH, () => Promise.resolve(own))

  const ask = async (peer: Peer): Promise<LimitsResponse | null> => {
    const call = { leader: peer, path: `/${PATH}`, request: new Uint8Array(0) }
    const answer = await forward?.(call).catch(() => null)
    if (!answer) return null
    if ('response' in answer) return codecsOf(PATH).responses.decode(answer.response)
    // Older releases return "not leader" for unknown methods.
    return answer.message === errors.notLeader.message ? toResponse(resolveLimits({})) : null
  }

  /** Late responses are cached for the next request. */
  const refresh = async (peer: Peer): Promise<void> => {
    const answer = await ask(peer)
    if (answer !== null) known.set(peer.id, answer)
  }

  const handle = async (): Promise<LimitsResponse> => {
    const { id: self, membership } = node.status()
    const others = membership.peers.filter(({ id }) => id !== self)
    await Promise.all(
      others.map((peer) => Promise.race([refresh(peer), sleep(environment, ANSWER_MS)])),
    )
    for (const id of known.keys()) if (!others.some((peer) => peer.id === id)) known.delete(id)
    const least = (name: keyof LimitsResponse): number =>
      Math.min(own[name], ...Array.from(known.values(), (each) => each[name]))
    return { max_txn_ops: least('max_txn_ops'), max_request_bytes: least('max_request_bytes') }
  }
  return unary(handle, { onLearner: () => true })
}

function toResponse({ maxTxnOps, maxRequestBytes }: EtcdLimits): LimitsResponse {
  return {
    max_txn_ops: Math.min(maxTxnOps, MAX_UINT32),
    max_request_bytes: Math.min(maxRequestBytes, MAX_UINT32),
  }
}
