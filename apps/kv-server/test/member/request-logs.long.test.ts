/** Tests the audit log and slow request log on real members. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startCluster } from '../support/members.ts'

test('only the member that receives a request writes it to the audit log', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const pathOf = (memberIndex: number): string => join(directory, `${memberIndex}.log`)
  await using cluster = await startCluster({
    flags: ['--warning-unary-request-duration=1ms'],
    options: (memberIndex) => ({ flags: [`--audit-log-path=${pathOf(memberIndex)}`] }),
  })
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader)!
  const { client, url, plan } = follower
  await client.put('a', 'secret')
  await client.raw.call('etcdserverpb.Cluster/MemberRemove', { ID: 1 }).catch(() => {})
  await client.users.add({ name: 'ann', password: 'secret' })
  await fetch(`${url}/console/api/signIn`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ user: 'ann', password: 'secret' }),
  })
  await follower.logged(
    ({ msg, text }) => msg === 'request took too long' && text.includes('UserAdd'),
  )
  await Promise.all(cluster.members.map((member) => member.stop()))

  const texts = await Promise.all(
    [0, 1, 2].map((memberIndex) => readFile(pathOf(memberIndex), 'utf8')),
  )
  const [own = ''] = texts.splice(cluster.members.indexOf(follower), 1)
  const caller = { member: plan.name, remote: expect.stringMatching(/^127\.0\.0\.1:\d+$/) }
  expect(
    own
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ).toMatchObject([
    { ...caller, method: 'Put', outcome: 'ok' },
    { ...caller, method: 'MemberRemove', outcome: 'failed' },
    { ...caller, method: 'UserAdd', outcome: 'ok' },
    { ...caller, method: 'Authenticate', via: 'console' },
  ])
  expect(texts).toEqual(['', ''])
  expect(own + follower.logText()).not.toContain('secret')
})
