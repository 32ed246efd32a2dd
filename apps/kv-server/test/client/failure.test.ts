import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { etcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { describeFailure } from '../../src/client/failure.ts'

test.each([
  ['never responds', (socket: Socket) => socket.on('error', () => {}).resume(), 'may be starting'],
  ['is not running', null, 'Name running members'],
])('the advice fits a member that %s', async (_, onConnection, advice) => {
  const server = createServer(onConnection ?? undefined).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const endpoints = `127.0.0.1:${(server.address() as AddressInfo).port}`
  if (onConnection === null) await once(server.close(), 'close')
  const connectTimeoutMs = onConnection === null ? undefined : 20
  await using client = etcdClient({ endpoints, connectTimeoutMs, waitForReady: false })
  const failure = await client.status().catch(describeFailure)
  server.close()
  expect(failure).toContain(advice)
})
