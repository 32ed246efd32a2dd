/** Tests members with multiple URLs, some of which are unreachable. */
import { once } from 'node:events'
import { get } from 'node:http'
import { get as getSecurely } from 'node:https'
import { join } from 'node:path'
import { freePorts, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { adminOf } from '../../support/admin.ts'
import { directClient, listTexts } from '../../support/direct-client.ts'
import { createCluster, TestMember } from '../../support/members.ts'

const url = (port: number | undefined): string => `http://127.0.0.1:${port}`

/** Returns two URLs in the order in which peers will try them. */
async function twoUrls(): Promise<readonly [string, string]> {
  const [first = '', second = ''] = (await freePorts(2)).map(url).toSorted()
  return [first, second]
}

function fetchText(at: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get(at, { agent: false }, (response) => {
      let text = ''
      response.on('data', (chunk: Buffer) => (text += chunk.toString()))
      response.on('end', () => resolve(text))
    }).on('error', reject)
  })
}

test('a member listens on every listen URL', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  const [peerA, peerB, clientA, clientB, httpA, httpB, metricsA, metricsB] = (
    await freePorts(8)
  ).map(url)
  await member.restart({
    flags: [
      `--listen-peer-urls=${peerA},${peerB}`,
      `--listen-client-urls=${clientA},${clientB}`,
      `--listen-client-http-urls=${httpA},${httpB}`,
      `--listen-metrics-urls=${metricsA},${metricsB}`,
      `--advertise-client-urls=${clientB},${clientA}`,
    ],
  })
  for (const each of [clientA, clientB]) {
    await using client = directClient(String(each).replace('http://', ''))
    await client.put('at', String(each))
  }
  for (const each of [peerA, peerB])
    expect(JSON.parse(await fetchText(`${each}/members`))).toMatchObject({
      members: [{ clientUrls: [clientB, clientA] }],
    })
  for (const each of [httpA, httpB, metricsA, metricsB])
    expect(JSON.parse(await fetchText(`${each}/health`))).toMatchObject({ health: 'true' })
})

test('serves TLS and plaintext clients on the same port', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  const { clientPort } = member.plan
  const listen = `--listen-client-urls=${url(clientPort)},https://127.0.0.1:${clientPort}`
  await member.restart({ flags: [listen, '--auto-tls'] })
  await member.client.put('without', 'x')
  const path = `https://127.0.0.1:${clientPort}/health`
  const asked = getSecurely(path, { agent: false, rejectUnauthorized: false })
  const [{ statusCode }] = (await once(asked, 'response')) as [{ statusCode: number }]
  expect(statusCode).toBe(200)
})

test.each(['tcp', 'grpc'])(
  'falls back to another peer URL if one is unreachable (%s transport)',
  async (transport) => {
    await using cluster = await createCluster({ flags: [`--peer-transport=${transport}`] })
    await Promise.all(cluster.members.map((member) => member.kill()))
    const urls = await Promise.all(cluster.members.map(twoUrls))
    const everybody = cluster.members.flatMap(({ plan }, i) =>
      (urls[i] ?? []).map((each) => `${plan.name}=${each}`),
    )
    const flagsOf = (memberIndex: number, listening: 0 | 1): readonly string[] => [
      `--data-dir=${cluster.members[memberIndex]?.plan.dataDir}-two-urls`,
      `--listen-peer-urls=${urls[memberIndex]?.[listening]}`,
      `--initial-advertise-peer-urls=${urls[memberIndex]?.toReversed().join(',')}`,
      `--initial-cluster=${everybody.join(',')}`,
    ]
    await Promise.all(
      cluster.members.map((member, memberIndex) =>
        member.restart({ flags: flagsOf(memberIndex, 1) }),
      ),
    )
    for (const { client, plan } of cluster.members) await client.put(plan.name, 'x')

    // Add a member through a follower. The leader's first URL is unreachable, so the follower and
    // the new member must both fall back to its second URL.
    const leader = await cluster.leader()
    const via = cluster.members.find((member) => member !== leader) as TestMember
    using admin = adminOf(via.address)
    const [dead, alive] = await twoUrls()
    const { peerURLs } = await admin.add([alive, dead], { isLearner: true })
    expect(peerURLs).toEqual([dead, alive])
    const [clientPort = 0] = await freePorts(1)
    const plan = { name: 'late', clientPort, peerPort: 0, dataDir: join(cluster.directory, 'late') }
    await using late = new TestMember({ members: [], flags: [] }, plan, {
      flags: [
        `--peer-transport=${transport}`,
        `--listen-peer-urls=${alive}`,
        `--initial-advertise-peer-urls=${alive},${dead}`,
        `--initial-cluster=${[...everybody, `late=${dead}`, `late=${alive}`].join(',')}`,
        '--initial-cluster-state=existing',
      ],
    })
    await late.ready()
    await until('the learner has all', async () => {
      const found = await listTexts(late.client, 'infra', { serializable: true }).catch(() => null)
      return found?.size === 3 ? true : null
    })

    // Move each member in turn to its other URL, and check that it is reachable.
    for (const [memberIndex, member] of cluster.members.entries()) {
      await member.kill()
      await member.restart({ flags: flagsOf(memberIndex, 0) })
      await member.client.put(`${member.plan.name}/moved`, 'x')
    }
    expect((await listTexts(cluster.members[0]!.client, 'infra')).size).toBe(6)
  },
)

test('a member can be updated from a single peer URL to multiple URLs and back', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.ready()
  using admin = adminOf(member.address)
  const [itself] = await admin.members()
  const id = itself?.id ?? ''
  const socket = 'unix:///run/coracle/peer.sock'
  const several = ['http://b.example:2380', socket, 'http://a.example:2380']
  expect(await admin.update(id, several)).toMatchObject([{ peerURLs: several.toSorted() }])
  expect(await admin.members()).toMatchObject([{ peerURLs: several.toSorted() }])
  const [one = ''] = several
  expect(await admin.update(id, one)).toMatchObject([{ peerURLs: [one] }])
  for (const wrong of [[], [one, 'b.example:2380'], ['unix://'], ['unix://a,b']])
    await expect(admin.update(id, wrong)).rejects.toThrow('given member URLs are invalid')
})
