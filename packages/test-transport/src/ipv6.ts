import { until } from '@coracle/tooling-test-support'
import { certify, withoutIPv6Matching } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { beat, type StartNode } from './nodes.ts'

async function connect(startNode: StartNode, certifiedAddress: string) {
  const identity = certify('member', certifiedAddress)
  const options = { listen: { host: '::1', port: 0 }, tls: { ...identity, ca: identity.cert } }
  const [a, b] = [await startNode('a', options), await startNode('b', options)]
  b.transport.setPeers([{ id: 'a', address: a.address }])
  a.transport.setPeers([{ id: 'b', address: b.address }])
  return { a, b }
}

export function testIpv6(startNode: StartNode): void {
  test('nodes verify an IPv6 address even if Node cannot match it', async () => {
    using _ = withoutIPv6Matching()
    const { a, b } = await connect(startNode, '::1')
    await until(() => (beat(a.transport), b.received.length > 0))
    expect(b.received[0]).toMatchObject({ from: 'a' })
  })

  test('a certificate for another IPv6 address is rejected', async () => {
    using _ = withoutIPv6Matching()
    const { a } = await connect(startNode, '::2')
    await until(() => a.events.some(({ type }) => type === 'peer-unreachable'))
    expect(a.events.map(({ type }) => type)).not.toContain('peer-connected')
  })
}
