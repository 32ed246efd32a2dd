/** Tests corruption checks across processes, and recovery from quorum loss. */
import { expect, test } from 'vitest'
import { adminOf } from '../../support/admin.ts'
import { expectAllHold, startCluster, type TestMember } from '../../support/members.ts'

test('periodic corruption checks raise no alarm if members are consistent', async () => {
  await using cluster = await startCluster({ flags: ['--corrupt-check-time=200ms'] })
  const [first] = cluster.members as [TestMember]
  for (let i = 0; i < 20; i++) await first.client.put(`key/${i}`, 'x')
  using admin = adminOf(first.address)
  await first.kill()
  await first.restart({ flags: ['--initial-corrupt-check'] })
  await expectAllHold(cluster.members, 'key/0', new Map([['key/0', 'x']]))
  expect(await admin.alarms()).toEqual([])
})

test('--force-new-cluster creates a single-member cluster that new members can join', async () => {
  await using cluster = await startCluster({ size: 3 })
  const [survivor] = cluster.members as [TestMember]
  await survivor.client.put('kept', 'yes')
  await Promise.all(cluster.members.map((member) => member.kill()))
  // Only the first start can lose writes, so only it raises the revision.
  const revisions: number[] = []
  for (let start = 0; start < 2; start++) {
    await survivor.kill()
    await survivor.restart({ flags: ['--force-new-cluster'] })
    revisions.push((await survivor.client.range('kept')).revision)
  }
  expect(revisions[0]).toBeGreaterThan(1e13)
  expect(revisions[1]).toBe(revisions[0])
  await expectAllHold([survivor], 'kept', new Map([['kept', 'yes']]))
  using admin = adminOf(survivor.address)
  expect((await admin.members()).map(({ name }) => name)).toEqual(['infra1'])
  expect(await admin.add('http://127.0.0.1:9')).toMatchObject({ isLearner: false })
})
