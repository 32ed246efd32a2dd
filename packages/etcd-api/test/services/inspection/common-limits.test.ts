import { codecsOf } from '@coracle/etcd-protocol'
import { etcdClient } from '@coracle/etcd-client'
import { expect, test, vi } from 'vitest'
import type { ForwardedAnswer } from '../../../src/index.ts'
import { startHarness } from '../../support/harness.ts'

const PATH = 'coracle.Inspection/Limits'

test('a slow member gets one Limits request, and its late response is cached', async () => {
  const pending: ((answer: ForwardedAnswer) => void)[] = []
  await using harness = await startHarness({
    forward: () => new Promise((resolve) => pending.push(resolve)),
  })
  const status = harness.node.status()
  const peers = [...status.membership.peers, { id: 'b', address: 'localhost:2381' }]
  vi.spyOn(harness.node, 'status').mockReturnValue({
    ...status,
    membership: { ...status.membership, peers },
  })
  await using client = etcdClient({ endpoints: harness.address, timeoutMs: Infinity })
  await client.raw.call(PATH, {})
  await client.raw.call(PATH, {})
  expect(pending).toHaveLength(1)
  const limits = { max_txn_ops: 20, max_request_bytes: 20_000 }
  pending[0]!({ response: codecsOf(PATH).responses.encode(limits) })
  expect(await client.raw.call(PATH, {})).toMatchObject(limits)
})
