import { certify } from '@coracle/tooling-test-support/certificates'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { type EtcdClient, etcdClient } from '../src/index.ts'
import { resolveNetwork } from '../src/network/options.ts'
import { scripted } from './scripted.ts'

test('etcdClient accepts undefined options', async () => {
  const user = withUndefined({ name: 'root', password: 'secret' })
  await expect(etcdClient(withUndefined({ user })).close()).resolves.toBeUndefined()
})

test('undefined TLS options do not weaken verification', () => {
  const ca = certify('server', '127.0.0.1').cert
  expect(resolveNetwork(withUndefined({ tls: withUndefined({ ca }) })).tls()).toStrictEqual({
    ca,
    rejectUnauthorized: true,
    checkServerIdentity: expect.any(Function),
    secureContext: expect.anything(),
  })
})

test.for<[string, (etcd: EtcdClient, options: object) => Promise<unknown>]>([
  ['get', (etcd, options) => etcd.get('k', options)],
  ['range', (etcd, options) => etcd.range({ prefix: 'k' }, options)],
  ['put', (etcd, options) => etcd.put('k', 'v', options)],
  ['delete', (etcd, options) => etcd.delete('k', options)],
  ['txn', (etcd, options) => etcd.txn({}, options)],
  ['watch', (etcd, options) => etcd.watch('k', options)[Symbol.asyncIterator]().next()],
  ['mirror', (etcd, options) => etcd.mirror({ prefix: 'k' }, options)],
  ['leases.grant', (etcd, options) => etcd.leases.grant(10, options)],
  ['members.add', (etcd, options) => etcd.members.add(['http://127.0.0.1:1'], options)],
])('%s sends the same request with undefined options', async ([, call]) => {
  const { etcd, next } = scripted(
    withUndefined({ metadata: withUndefined<Record<string, string>>() }),
  )
  async function send(options: object) {
    // The request is canceled when the client closes.
    call(etcd, options).catch(() => {})
    const { name, metadata, requests } = await next()
    // Lease ids are random.
    return { name, metadata, requests: requests.map((request) => ({ ...request, ID: 0 })) }
  }
  const expected = await send({})
  expect(Object.values(expected.metadata)).not.toContain(undefined)
  expect(await send(withUndefined({ metadata: withUndefined() }))).toStrictEqual(expected)
})
