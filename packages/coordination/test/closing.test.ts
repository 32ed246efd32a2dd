import { startServer } from '@coracle/etcd-api'
import { ClientError, Code } from '@coracle/etcd-client'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { coordination, observeLeader, register } from '../src/index.ts'

const DAILY = { cron: '@daily', runs: 'at-most-once' } as const
const STOPPED = { code: Code.UNAVAILABLE, message: 'etcdserver: server stopped' }

test('long-running calls reject when their in-process server closes', async () => {
  const server = await startServer()
  const { client } = server
  const { schedule } = coordination(client, { onError() {} })
  const observe = async (): Promise<void> => {
    for await (const _ of observeLeader(client, 'job'));
  }
  const start = () =>
    Promise.allSettled([
      register(client, 'instance', '', { onError() {} }),
      schedule('job', DAILY, () => {}),
      schedule('job', DAILY, () => {}),
      observe(),
    ])
  const running = start()
  await until('all calls run', async () => (await client.range({ prefix: '' })).count === 4 || null)
  await server.close()
  const rejected = { status: 'rejected', reason: { message: 'etcdserver: server stopped' } }
  expect(await running).toMatchObject([rejected, rejected, rejected, rejected])
  expect(await start()).toMatchObject([rejected, rejected, rejected, rejected])
})

test('register retries the same error from a remote member, which can restart', async () => {
  await using server = await startServer()
  const stop = new AbortController()
  let calls = 0
  const lease: typeof server.client.lease = (ttl, options) =>
    ++calls === 1 ? Promise.reject(new ClientError(STOPPED)) : server.client.lease(ttl, options)
  const registered = register({ ...server.client, lease }, 'instance', '', { signal: stop.signal })
  await Promise.race([registered, until('the key exists', () => server.client.get('instance'))])
  stop.abort()
  await registered
  expect(calls).toBe(2)
})
