import { X509Certificate } from 'node:crypto'
import { certify } from '@coracle/tooling-test-support/certificates'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { describe, expect, test } from 'vitest'
import type { ClusterOptions } from '../src/index.ts'
import { tlsFromSecrets } from '../src/network/secret.ts'
import { startInRealTime, waitsFor } from './support.ts'

const OLD = 'o'.repeat(32)
const NEW = 'n'.repeat(32)
const certified = certify('member', '127.0.0.1')
const tls = { ...certified, ca: certified.cert }

describe.each([
  ['TCP', tcpTransport],
  ['gRPC', grpcTransport],
])('over %s', (_, transport) => {
  test.each<[string, ClusterOptions, ClusterOptions]>([
    ['a secret in rotation', { secret: [OLD, NEW] }, { secret: [NEW, Buffer.from(OLD)] }],
    ['certificates', { tls }, { tls }],
    ['insecure', { insecure: true }, { insecure: true }],
  ])('bootstraps a cluster with %s', async (_, ...options) => {
    const founders = await freeAddresses(2)
    const [member] = await Promise.all(
      founders.map((address, at) =>
        startInRealTime({ address, founders, transport, ...options[at] }),
      ),
    )
    expect(member!.node.status().membership.voters).toHaveLength(2)
  })

  test('joining through a DNS name succeeds only with the correct secret', async () => {
    const [join = '', address = '', ...others] = await freeAddresses(5)
    const { node } = await startInRealTime({
      address: join,
      founders: [join],
      secret: OLD,
      transport,
    })
    const refused = [{ secret: NEW }, { secret: [NEW, OLD] }, { insecure: true }]
    await Promise.all(
      refused.map((options, at) =>
        waitsFor(
          /its secret or certificates/,
          { address: others[at]!, join, ...options },
          startInRealTime,
        ),
      ),
    )
    await startInRealTime({
      address,
      join: join.replace('127.0.0.1', 'localhost'),
      secret: OLD,
      transport,
    })
    expect(node.status().membership.peers).toHaveLength(2)
  })
})

test('a new member can join using an alternative host name for an initial member', async () => {
  const [founder = '', address = ''] = await freeAddresses(2)
  const { node } = await startInRealTime({ address: founder, founders: [founder], secret: OLD })
  await startInRealTime({
    address,
    founders: [founder.replace('127.0.0.1', 'localhost')],
    secret: OLD,
  })
  expect(node.status().membership.peers).toHaveLength(2)
})

test('the certificate derived from a secret is stable across releases', () => {
  expect(
    new X509Certificate(tlsFromSecrets([OLD]).cert as string).fingerprint,
  ).toMatchInlineSnapshot(`"14:E2:FB:F1:38:99:D4:B3:3A:0F:25:05:EF:21:45:BD:96:D0:FD:93"`)
})

test('an insecure member may listen on all interfaces', async () => {
  const [address = ''] = await freeAddresses(1)
  const listen = address.replace('127.0.0.1', '0.0.0.0')
  const { node } = await startInRealTime({ address, listen, founders: [address], insecure: true })
  expect(node.status().membership.voters).toHaveLength(1)
})

test('aborting startup releases the port', async () => {
  const [address = '', absent = ''] = await freeAddresses(2)
  const stop = new AbortController()
  const log = () => stop.abort(new Error('enough'))
  await expect(
    startInRealTime({
      address,
      founders: [address, absent],
      secret: OLD,
      signal: stop.signal,
      log,
    }),
  ).rejects.toThrow('enough')
  await startInRealTime({ address, founders: [address], secret: OLD })
})

test.each<[ClusterOptions, string]>([
  [{ secret: undefined }, 'exactly one of secret, tls and insecure'],
  [{ insecure: true }, 'exactly one of secret, tls and insecure'],
  [{ secret: 'password' }, 'at least 32'],
  [{ secret: [] }, 'empty list'],
  [{ secret: undefined, tls: certified }, 'tls requires ca'],
  [{ secret: undefined, tls: { ...certified, ca: '' } }, 'tls requires ca'],
  [{ secret: undefined, listen: '0.0.0.0:1', tls: { ...tls, requestCert: false } }, 'requestCert'],
  [{ address: '0.0.0.0:1' }, 'pass it as listen'],
  [{ address: '', join: 'a:1' }, 'require the address'],
  [{ address: '' }, 'secret requires the address'],
  [{ founders: ['a'] }, 'expected host:port'],
  [{ founders: 'a:1,b:1' as never }, 'must be a list'],
  [{ founders: ['a:1', 'a:1'] }, 'twice'],
  [{ voters: 0 }, 'voters must be'],
])('rejects invalid options: %#', async (options, message) => {
  await expect(
    startInRealTime({ address: '127.0.0.1:1', secret: OLD, ...options }),
  ).rejects.toThrow(message)
})
