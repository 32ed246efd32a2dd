import type { IncomingMessage } from 'node:http'
import { expect, test } from 'vitest'
import { findJoinRejection, type JoinAccessContext } from '../../../src/member/peers/join-access.ts'
import { FORWARD_PATH, FORWARDS_HEADER, JOIN_DENIED } from '../../../src/member/peers/protocol.ts'

const JOIN = 'coracle.Cluster/MemberAddWithPromotion'

test.each([
  ['a join without credentials', JOIN, {}, true, JOIN_DENIED],
  ['a join that a member forwards', JOIN, { [FORWARDS_HEADER]: '1' }, true, null],
  ['a join that a member of 2.0 may have forwarded', JOIN, {}, undefined, null],
  [
    'a join with a wrong password, during an upgrade',
    JOIN,
    { authorization: 'x' },
    undefined,
    JOIN_DENIED,
  ],
  ['another request', 'etcdserverpb.Cluster/MemberUpdate', {}, true, null],
])('with authentication, decides on %s', async (_, method, headers, marksForwards, expected) => {
  const membership = { peers: [{ id: 'b', address: 'http://b:2380' }] }
  const context = {
    clusterId: 'c',
    node: { status: () => ({ role: 'leader', membership }) },
    peerClient: { fetchView: async () => ({ clusterId: 'c', marksForwards }) },
  } as unknown as JoinAccessContext
  const request = { url: `${FORWARD_PATH}/${method}`, headers } as IncomingMessage
  expect(await findJoinRejection(context, request, async () => 'denied')).toBe(expected)
})
