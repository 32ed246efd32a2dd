import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePorts } from '../../../src/base/ports.ts'
import { withDualStack } from '../../../src/member/listen/dual-stack.ts'
import { directClient } from '../../support/direct-client.ts'
import { createCluster, type TestMember } from '../../support/members.ts'

const at = (host: string, port: number) => ({ host, port, isSecure: false })
const LISTENING = {
  listenClients: [at('0.0.0.0', 1), at('127.0.0.1', 2)],
  listenHttp: [at('0.0.0.0', 3)],
  listenMetrics: [at('0.0.0.0', 4), at('::1', 4)],
  listenPeers: [at('0.0.0.0', 5)],
}

test('0.0.0.0 becomes :: unless its port has another IPv6 listener', async () => {
  expect(await withDualStack(LISTENING, async () => true)).toEqual({
    listenClients: [at('::', 1), at('127.0.0.1', 2)],
    listenHttp: [at('::', 3)],
    listenMetrics: LISTENING.listenMetrics,
    listenPeers: [at('::', 5)],
  })
})

test('0.0.0.0 is kept on a host without IPv6', async () => {
  expect(await withDualStack(LISTENING, async () => false)).toEqual(LISTENING)
})

const hasIpv6 = await freePorts(1, '::1').then(Boolean, () => false)

test.runIf(hasIpv6)('a member serves both protocols, and logs plain IPv4 addresses', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  const { port } = new URL(member.url)
  const audit = join(cluster.directory, 'audit.log')
  await member.kill()
  await member.restart({
    flags: [
      `--listen-client-urls=http://0.0.0.0:${port}`,
      `--audit-log-path=${audit}`,
      '--host-whitelist=::1,127.0.0.1',
    ],
  })
  for (const host of ['127.0.0.1', '[::1]']) {
    await using client = directClient(`${host}:${port}`)
    await client.put('a', '')
    const request = { method: 'POST', body: '{"key":"YQ=="}' }
    expect((await fetch(`http://${host}:${port}/v3/kv/put`, request)).status).toBe(200)
  }
  await member.stop()
  const hosts = (await readFile(audit, 'utf8')).match(/(?<="remote":")[^"]+(?=:\d+")/g)
  expect(hosts).toEqual(['127.0.0.1', '127.0.0.1', '[::1]', '[::1]'])
})
