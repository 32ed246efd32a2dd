/** Shared client resources must not inherit a caller's `AsyncLocalStorage` context. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { noLeader } from '@coracle/etcd-protocol/errors'
import { complete } from '@coracle/etcd-protocol/internal'
import { expect, test } from 'vitest'
import type { Connection } from '../src/call/carrier.ts'
import { systemEnvironment } from '../src/call/environment.ts'
import { type CarriedClientOptions, clientOver } from '../src/client.ts'
import { etcdClient } from '../src/index.ts'
import { scripted } from './scripted.ts'

const user = new AsyncLocalStorage<string>()

/**
 * Creates a client whose server responds immediately, and records the async context of each call.
 */
function answered(options: CarriedClientOptions = {}) {
  const calls: Record<string, unknown> = {}
  const connection: Connection = {
    endpoint: 'member',
    call({ route, responses }) {
      calls[route.split('/')[2]!] = user.getStore()
      return { response: Promise.resolve(complete(responses, { TTL: 1 })), cancel() {} }
    },
    open: () => ({ send() {}, next: () => new Promise(() => {}), cancel() {} }),
    abandon() {},
  }
  const carrier = { ...connection, ready: () => connection, async connect() {}, async close() {} }
  return { etcd: clientOver(carrier, options), calls }
}

test("connections do not inherit the caller's async context", async () => {
  const seen: unknown[] = []
  const tls = (): never => {
    seen.push(user.getStore())
    throw new Error('no certificate')
  }
  await using etcd = etcdClient({ tls, waitForReady: false })
  await expect(user.run('ada', () => etcd.get('a'))).rejects.toThrow('no certificate')
  expect(seen).toEqual([undefined])
})

test("authentication does not inherit the caller's async context", async () => {
  const { etcd, calls } = answered({ user: { name: 'root', password: 'secret' } })
  await using _ = etcd
  await user.run('ada', () => etcd.put('a', '1'))
  expect(calls).toEqual({ Authenticate: undefined, Put: 'ada' })
})

test("lease keep-alives do not inherit the caller's async context", async () => {
  const { etcd, calls } = answered()
  await using _ = etcd
  await user.run('ada', () => etcd.lease(1))
  await expect.poll(() => calls).toStrictEqual({ LeaseGrant: 'ada', LeaseKeepAlive: undefined })
})

test("the watch progress timer does not inherit the caller's async context", async () => {
  const seen: unknown[] = []
  const every: typeof systemEnvironment.every = (intervalMs, beat) => {
    if (intervalMs === 5_000) seen.push(user.getStore())
    return systemEnvironment.every(intervalMs, beat)
  }
  const { etcd } = answered({ environment: { ...systemEnvironment, every } })
  const next = user.run('ada', () => etcd.watch('a')[Symbol.asyncIterator]().next())
  await expect.poll(() => seen.length).toBe(1)
  await Promise.all([etcd.close(), next])
  expect(seen).toEqual([undefined])
})

test('runs trace in the async context in which the client was created', async () => {
  const seen: unknown[] = []
  const trace = (): void => void seen.push(user.getStore())
  const { etcd, next } = user.run('service', () => scripted({ trace }))
  const read = user.run('ada', () => etcd.get('a'))
  await (await next()).answer(noLeader)
  await (await next()).answer({})
  await read
  expect(seen).toEqual(['service'])
})
