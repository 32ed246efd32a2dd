import type { IncomingMessage } from 'node:http'
import { expect, test } from 'vitest'
import { findJoinRejection, type JoinAccessContext } from '../../../src/member/peers/join-access.ts'
import { FORWARD_PATH, FORWARDS_HEADER, JOIN_DENIED } from '../../../src/member/peers/protocol.ts'

const JOIN = 'coracle.Cluster/MemberAddWithPromotion'

test.each([
  ['a join without credentials', JOIN, {}, JOIN_DENIED],
  ['a join that a member forwards', JOIN, { [FORWARDS_HEADER]: '1' }, null],
  ['a join with a wrong password', JOIN, { authorization: 'x' }, JOIN_DENIED],
  ['another request', 'etcdserverpb.Cluster/MemberUpdate', {}, null],
])('with authentication, decides on %s', async (_, method, headers, expected) => {
  const context = { node: { status: () => ({ role: 'leader' }) } } as unknown as JoinAccessContext
  const request = { url: `${FORWARD_PATH}/${method}`, headers } as IncomingMessage
  expect(await findJoinRejection(context, request, async () => 'denied')).toBe(expected)
})
