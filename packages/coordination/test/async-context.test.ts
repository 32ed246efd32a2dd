/**
 * Tests that work shared by several callers does not inherit any caller's `AsyncLocalStorage`
 * context.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { requestInOrder } from '../src/local-queue.ts'
import { locksOf } from '../src/options.ts'

const user = new AsyncLocalStorage<string>()
const etcd = { txn() {} } as unknown as EtcdClient

test("a shared lock request does not inherit a caller's async context", async () => {
  const lock = locksOf(etcd, {})('a')
  const request = () => setImmediate().then(() => user.getStore())
  const left = new AbortController()
  const first = user.run('ada', () =>
    requestInOrder(lock, { signature: '', signal: left.signal }, request),
  )
  const second = user.run('bob', async () => [
    await requestInOrder(lock, { signature: '' }, request),
    user.getStore(),
  ])
  left.abort(new Error('too late'))
  await expect(first).rejects.toThrow('too late')
  expect(await second).toEqual([undefined, 'bob'])
})

test('onError runs in the async context in which coordination() was called', () => {
  const seen: unknown[] = []
  const onError = (): void => void seen.push(user.getStore())
  const lockOf = user.run('service', () => locksOf(etcd, { onError }))
  user.run('ada', () => lockOf('a').report('the release failed', new Error('no leader')))
  expect(seen).toEqual(['service'])
})
