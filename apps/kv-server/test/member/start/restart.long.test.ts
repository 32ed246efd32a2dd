import { eventually } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { adminOf } from '../../support/admin.ts'
import { SHORT_TIMEOUTS, startCluster, type TestMember } from '../../support/members.ts'

test('after a restart without a quorum, a member holds reads but can be inspected and saved', async () => {
  await using cluster = await startCluster({ size: 2, flags: SHORT_TIMEOUTS })
  const [survivor, other] = cluster.members as [TestMember, TestMember]
  const { client } = survivor
  await client.put('key', 'old')
  const { revision } = await client.put('key', 'latest value')
  await survivor.stop()
  await other.kill()
  survivor.start()

  await eventually(async () => expect(await client.status()).toMatchObject({ revision }))
  expect((await client.members.list({ serializable: true })).members).toHaveLength(2)
  using admin = adminOf(survivor.address)
  const range = { key: Buffer.from('key'), serializable: true }
  const [snapshot] = await Promise.all([
    admin.snapshot(),
    expect(client.raw.call('etcdserverpb.KV/Range', range)).rejects.toThrow(/timed out|deadline/i),
  ])
  expect(Buffer.from(snapshot).includes('latest value')).toBe(true)

  await other.restart()
  await survivor.ready()
  expect((await client.get('key', { serializable: true }))?.text).toBe('latest value')
})
