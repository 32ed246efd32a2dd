/** Backward compatibility tests for `@coracle/server/client`. */
import { startServer } from '@coracle/etcd-api'
import { freeAddresses } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { memberClient } from '../src/deprecated.ts'

test('memberClient supports writes, reads and status requests', async () => {
  await using server = await startServer({ listen: ['127.0.0.1:0'] })
  using client = memberClient(server.addresses[0]!)
  expect(await client.put('key/b', '1')).toBe(2)
  expect(await client.putIfAbsent('key/b', '2')).toBe('1')
  expect(await client.putIfAbsent('key/a', '3')).toBe('3')
  expect([await client.get('key/a'), await client.get('key/c')]).toEqual(['3', null])
  expect([...(await client.list('key/')).keys()]).toEqual(['key/a', 'key/b'])
  expect([...(await client.list('key/', { byCreation: true })).values()]).toEqual(['1', '3'])
  const id = (await server.client.status()).memberId.toString(16)
  expect(await client.status()).toMatchObject({ id, leader: id, revision: 3 })
  expect((await client.hashKv(3)).hash).not.toBe((await client.hashKv(2)).hash)
})

test('memberClient errors have the same shape as grpc-js errors', async () => {
  using client = memberClient((await freeAddresses(1))[0]!)
  await expect(client.put('key', 'value')).rejects.toMatchObject({
    code: 14,
    message: expect.stringMatching(/^14 UNAVAILABLE: /),
    details: expect.stringContaining('ECONNREFUSED'),
  })
})
