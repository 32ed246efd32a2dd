/** A missing or unsupported option must not make a request affect more than the caller intended. */
import { expect, test } from 'vitest'
import { type EtcdClient, etcdClient } from '../src/index.ts'
import { scripted } from './scripted.ts'

const OPEN_ENDED = { from: 'a', to: undefined } as never

test.for<[string, (etcd: EtcdClient) => Promise<unknown>]>([
  ['to', (etcd) => etcd.delete(OPEN_ENDED)],
  ['to', (etcd) => etcd.range(OPEN_ENDED)],
  ['to', (etcd) => etcd.txn({ success: [{ delete: OPEN_ENDED }] })],
  ['to', (etcd) => etcd.roles.grantPermission('r', { keys: OPEN_ENDED, access: 'write' })],
  ['compare', (etcd) => etcd.txn({ compare: undefined } as never)],
  ['maxModRevision', (etcd) => etcd.range({ prefix: 'a' }, { maxModRevision: undefined } as never)],
])('a request with an undefined %s is rejected (%#)', async ([name, call]) => {
  await expect(call(scripted().etcd)).rejects.toThrow(`${name} must be`)
})

test('an empty end of a range is rejected', async () => {
  await expect(scripted().etcd.delete({ from: 'a', to: '' })).rejects.toThrow('must not be empty')
})

test.for(['limit', 'after', 'compare', 'maxModRevision'])(
  'delete rejects the read option %s',
  async (name) => {
    const { etcd } = scripted()
    await expect(etcd.delete({ prefix: 'a' }, { [name]: 1 })).rejects.toThrow(TypeError)
  },
)

test('an undefined or empty namespace is rejected', () => {
  expect(() => etcdClient({ namespace: '' })).toThrow('namespace must not be empty')
  expect(() => etcdClient({ namespace: undefined } as never)).toThrow('namespace must be a string')
})

test.for([{}, () => ({})])('TLS options are rejected with an http:// endpoint (%#)', (tls) => {
  expect(() => etcdClient({ endpoints: ['https://a', 'http://b'], tls })).toThrow(
    new TypeError(
      'the endpoint "http://b" is plaintext, but TLS options are set: use https://, or remove the options',
    ),
  )
})
