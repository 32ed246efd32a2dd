import * as errors from '@coracle/etcd-protocol/errors'
import { expect, test, vi } from 'vitest'
import { Code } from '../src/index.ts'
import { scripted, settled } from './scripted.ts'

async function granted(TTL = 12) {
  const script = scripted()
  const lease = script.etcd.lease(TTL)
  await (await script.next()).answer({ TTL })
  return { ...script, lease: await lease }
}

test('reports a lease as lost within one TTL of sending the last acknowledged keep-alive', async () => {
  const { lease, calls, next } = await granted()
  const keepAlive = await next()
  await vi.advanceTimersByTimeAsync(2_500)
  await keepAlive.answer({ TTL: 12 })
  await vi.advanceTimersByTimeAsync(11_000 - 2_500)
  expect(lease.ended.aborted).toBe(false)
  await vi.advanceTimersByTimeAsync(500)
  expect(lease.ended.reason).toMatchObject({ code: Code.DEADLINE_EXCEEDED })
  await calls.at(-1)!.answer({ TTL: 12 })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(calls.slice(2).map(({ endpoint }) => endpoint)).toEqual([0, 1, 2])
})

test('a lease survives if every response arrives after the keep-alive was retried', async () => {
  const { lease, calls, next } = await granted()
  let overdue = await next()
  for (let round = 0; round < 10; round++) {
    const retry = await next()
    expect(overdue.isCanceled).toBe(false)
    await overdue.answer({ TTL: 12 })
    overdue = retry
  }
  // The last confirmed keep-alive was sent 3 s ago.
  await vi.advanceTimersByTimeAsync(8_000)
  expect(lease.ended.aborted).toBe(false)
  await vi.advanceTimersByTimeAsync(500)
  expect(lease.ended.aborted).toBe(true)
  expect(calls.slice(11).map(({ isCanceled }) => isCanceled)).toEqual([true, true, true])
})

test('a late response does not shorten a lease that a newer keep-alive has renewed', async () => {
  const { lease, next } = await granted()
  const overdue = await next()
  await (await next()).answer({ TTL: 12 })
  await overdue.answer({ TTL: 12 })
  await vi.advanceTimersByTimeAsync(11_000)
  expect([overdue.isCanceled, lease.ended.aborted]).toEqual([true, false])
})

test('tolerates a rejected keep-alive, but aborts when the lease is not found', async () => {
  const { lease, next } = await granted()
  await (await next()).answer(errors.permissionDenied)
  await (await next()).answer({ TTL: 0 })
  expect(lease.ended.reason).toMatchObject({ code: Code.NOT_FOUND })
})

test('keeps a multi-year lease alive past the timer limit until the client closes', async () => {
  const { etcd, lease, calls } = await granted(1e9)
  await vi.advanceTimersByTimeAsync(2 ** 33)
  await etcd.close()
  expect([calls.length, lease.ended.reason]).toMatchObject([1, { code: Code.CANCELLED }])
})

test('retries a grant with the same lease id after a lost response', async () => {
  const { etcd, calls, next } = scripted()
  const lease = etcd.lease(1)
  for (const answer of [errors.timeout, errors.leaseExists, { TTL: 2 }])
    await (await next()).answer(answer)
  expect(calls[1]?.requests).toEqual(calls[0]?.requests)
  expect((await lease).ttl).toBe(2)
})

test('grants a new lease if the first grant took longer than the TTL', async () => {
  const { etcd, next } = scripted()
  const lease = etcd.lease(2)
  const slow = await next()
  await vi.advanceTimersByTimeAsync(3_000)
  await slow.answer({ TTL: 2 })
  await (await next()).answer({ TTL: 2 })
  await vi.advanceTimersByTimeAsync(1_000)
  expect((await lease).ended.aborted).toBe(false)
})

test('revoke rejects with an unknown outcome after an indeterminate attempt, but close resolves', async () => {
  const { lease, next } = await granted()
  const revoked = settled(lease.revoke())
  for (const answer of [errors.timeout, errors.permissionDenied])
    await (await next()).answer(answer)
  expect(await revoked).toMatchObject({ code: Code.PERMISSION_DENIED, outcome: 'unknown' })
  const closed = lease.close()
  await vi.advanceTimersByTimeAsync(10_000)
  await expect(closed).resolves.toBeUndefined()
})
