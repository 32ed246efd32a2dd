import { eventually } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { runInProcess } from '../../client/in-process.ts'
import { SHORT_TIMEOUTS, startCluster, type TestMember } from '../../support/members.ts'

test('after a restart without a quorum, a member holds reads but can be inspected', async () => {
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
  const range = { key: Buffer.from('key'), serializable: true }
  const [fromConsole] = await Promise.all([
    fetch(`${survivor.url}/console/api/grants`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ user: 'root' }),
    }),
    expect(client.raw.call('etcdserverpb.KV/Range', range)).rejects.toThrow(/timed out/),
  ])
  expect(await fromConsole.text()).toContain('This member is starting')

  const run = (command: string) =>
    runInProcess([
      ...command.split(' '),
      `--endpoints=${survivor.address}`,
      '--command-timeout=30s',
    ])
  expect((await run('status')).stdout).toMatch(/no leader.* is starting/s)
  const login = ['--user=root:secret', '--command-timeout=500ms']
  const { stderr } = await runInProcess(['status', `--endpoints=${survivor.address}`, ...login])
  expect(stderr).toContain(`The member at ${survivor.address} is starting`)
  expect((await run('endpoint status')).stdout).toContain('no leader')
  expect((await run('member list --consistency=s')).stdout).toContain(other.peerUrl)

  await other.restart()
  await survivor.ready()
  expect((await client.get('key', { serializable: true }))?.text).toBe('latest value')
})
