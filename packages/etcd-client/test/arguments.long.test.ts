/** Invalid arguments from untyped callers are rejected before any request is sent. */
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { type EtcdClient, etcdClient } from '../src/index.ts'
import { intervalOf } from '../src/kv/keys.ts'
import { parseEndpoint } from '../src/network/endpoint.ts'
import { scripted } from './scripted.ts'

test.each<[keyof EtcdClient, unknown[], string]>([
  ['put', ['k', 42], 'value must be a string or a Uint8Array, not number'],
  ['put', ['k', new ArrayBuffer(1)], 'not ArrayBuffer'],
  ['put', ['k', '', { lease: Promise.resolve() }], 'lease must be a bigint, not Promise'],
  ['put', ['k', '', { lease: 2 ** 60 }], 'lease must be a bigint'],
  ['put', ['k', '', { ttl: 5 }], 'grant a lease'],
  ['put', ['k', '', 7n], 'options must be an object'],
  ['get', ['k', { prefix: true }], 'in place of the key'],
  ['get', [{ prefix: 'k' }], 'use range'],
  ['get', ['k', { revision: '3' }], 'revision must be a number'],
  ['get', ['k', { signal: new AbortController() }], 'signal must be an AbortSignal'],
  ['get', ['k', { timeoutMs: 0 }], 'timeoutMs must be above 0'],
  ['get', ['k', { metadata: { a: 'b\n' } }], 'metadata.a'],
  ['delete', [{}], 'keys must be'],
  ['delete', [{ prefix: undefined }], 'prefix must be'],
  ['delete', [{ from: 'a', end: 'b' }], 'unknown property end'],
  ['delete', [{ prefix: 'a', to: 'ab' }], 'prefix cannot be combined with from or to'],
  ['range', [{ prefix: 'a', from: 'ab' }], 'prefix cannot be combined with from or to'],
  ['range', ['k', { order: 'desc' }], 'order must be one of'],
  ['range', ['k', { after: 'a' }], 'use pages()'],
  ['pages', ['k', { pageSize: 0 }], 'pageSize'],
  ['watch', ['k', { revision: 3 }], 'did you mean startRevision?'],
  ['lease', ['10'], 'ttl must be a number'],
  ['txn', [{ if: [] }], 'unknown property if'],
  ['txn', [{ compare: [{ key: 'k', create_revision: 0 }] }], 'unknown property create_revision'],
  ['txn', [{ compare: [{ key: 'k', version: 1, value: '' }] }], 'exactly one'],
  ['txn', [{ compare: [{ key: 'k', version: 1, is: '>=' }] }], 'is must be one of'],
  ['txn', [{ success: [{ put: 'k' }] }], 'value must be'],
])('%s rejects invalid arguments (case %#)', async (name, args, message) => {
  const { etcd, calls } = scripted()
  await expect(async () =>
    (etcd[name] as (...args: unknown[]) => unknown)(...args),
  ).rejects.toThrow(message)
  expect(calls).toEqual([])
})

test.each([
  [{ key: 'text' }, 'request.key must be a Uint8Array'],
  [{ lease: 5n }, 'fromBigInt'],
  [{ prevKv: true }, 'unknown property prevKv'],
])('rejects an invalid raw request (case %#)', async (request, message) => {
  await expect(scripted().etcd.raw.call('etcdserverpb.KV/Put', request as never)).rejects.toThrow(
    message,
  )
})

test.each([
  ['127.0.0.1:2379', 'options must be an object'],
  [{ hosts: 'a' }, 'unknown option hosts'],
  [{ endpoints: [] }, 'at least one'],
  [{ endpoints: 'grpc://a:1' }, 'is none of'],
  [{ endpoints: 'http://root:secret@a:1' }, /^an endpoint cannot hold credentials/],
  [{ user: { name: 'root' } }, 'user.password'],
  [{ tls: { ca: './ca.pem' } }, 'not its path'],
])('rejects invalid options %j', (options, message) => {
  expect(() => etcdClient(options as never)).toThrow(message)
})

test.each([
  ['etcd-0.etcd', true, { host: 'etcd-0.etcd', port: 2379 }],
  ['https://[::1]:80/', true, { host: '::1', port: 80 }],
  ['unix:///run/etcd.sock', false, { path: '/run/etcd.sock' }],
  ['unixs://localhost:2379', true, { path: 'localhost:2379' }],
])('parses endpoint %s when TLS options are set', (name, isSecure, address) => {
  expect(parseEndpoint(name, true)).toMatchObject({ isSecure, address })
})

test('accepts a Uint8Array from another realm', () => {
  expect([...intervalOf({ prefix: runInNewContext('Uint8Array.of(1, 255)') }).range_end]).toEqual([
    2,
  ])
})
