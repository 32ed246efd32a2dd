import { X509Certificate } from 'node:crypto'
import { outboundTls } from '@coracle/raft-core/transport'
import { until } from '@coracle/tooling-test-support'
import {
  certify,
  IPV6_MATCHES,
  withoutIPv6Matching,
} from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import type { TlsMaterial } from '../src/index.ts'
import { beat, startNode } from './nodes.ts'

async function connect(certifiedAddress: string) {
  const identity = certify('member', certifiedAddress)
  const options = { listen: { host: '::1', port: 0 }, tls: { ...identity, ca: identity.cert } }
  const [a, b] = [await startNode('a', options), await startNode('b', options)]
  b.transport.setPeers([{ id: 'a', address: a.address }])
  a.transport.setPeers([{ id: 'b', address: b.address }])
  return { a, b }
}

test('nodes verify an IPv6 address even if Node cannot match it', async () => {
  using _ = withoutIPv6Matching()
  const { a, b } = await connect('::1')
  await until(() => (beat(a.transport), b.received.length > 0))
  expect(b.received[0]).toMatchObject({ from: 'a' })
})

test('a certificate for another IPv6 address is rejected', async () => {
  using _ = withoutIPv6Matching()
  const { a } = await connect('::2')
  await until(() => a.events.some(({ type }) => type === 'peer-unreachable'))
  expect(a.events.map(({ type }) => type)).not.toContain('peer-connected')
})

test.for(IPV6_MATCHES)(
  'a certificate for %s matches the host %s: %s',
  ([address, host, matches]) => {
    using _ = withoutIPv6Matching()
    const certificate = new X509Certificate(certify(host, address).cert).toLegacyObject()
    expect(outboundTls<TlsMaterial>({}).checkServerIdentity(host, certificate) === undefined).toBe(
      matches,
    )
  },
)
