/** Decides whether the leader admits a request with which a server joins its cluster. */
import type { IncomingMessage } from 'node:http'
import { notLeader } from '@coracle/etcd-protocol/errors'
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { ROOT } from '@coracle/kv-state-machine/internal'
import type { RaftNode } from '@coracle/raft-core'
import type { AccessDecision } from './access.ts'
import {
  FORWARD_PATH,
  FORWARDS_HEADER,
  JOIN_DENIED,
  JOIN_OPEN,
  parseCredentials,
} from './protocol.ts'

export interface JoinAccessContext {
  readonly node: Pick<RaftNode, 'status'>
  readonly stateMachine: KvStateMachine
}

const JOIN_PATHS = [
  'etcdserverpb.Cluster/MemberRemove',
  'coracle.Cluster/MemberAddWithPromotion',
].map((method) => `${FORWARD_PATH}/${method}`)

/**
 * Returns the error for a forwarded request, or null to serve it. A joining server sends credentials,
 * and a member that forwards a request has authorized it.
 */
export async function findJoinRejection(
  context: JoinAccessContext,
  request: IncomingMessage,
  authorize: (request: IncomingMessage) => Promise<AccessDecision>,
): Promise<object | null> {
  const { url = '', headers } = request
  const hasCredentials = headers.authorization !== undefined
  if (!hasCredentials && (FORWARDS_HEADER in headers || !JOIN_PATHS.includes(url))) return null
  // Only the leader decides, because a follower's users may be outdated. The caller retries `notLeader`.
  const decision = context.node.status().role === 'leader' && (await authorize(request))
  if (decision === 'allowed') {
    const requiresAuth = parseCredentials(headers.authorization)?.user === ROOT
    return requiresAuth && !context.stateMachine.auth.enabled ? JOIN_OPEN : null
  }
  return decision === 'denied' ? JOIN_DENIED : { code: notLeader.code, message: notLeader.message }
}
