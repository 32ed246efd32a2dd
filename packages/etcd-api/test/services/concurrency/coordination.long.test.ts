/** Tests ordering, waiting and cancellation in the lock and election services. */
import { until } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { ClientUnaryCall } from '@grpc/grpc-js'
import { type Harness, startHarness, text } from '../../support/harness.ts'
import { valuesAt } from '../../support/scrape.ts'

let harness: Harness
beforeEach(async () => {
  harness = await startHarness()
})
afterEach(() => harness[Symbol.asyncDispose]())

type Answer = Record<string, unknown>

async function grant(id: number): Promise<number> {
  await harness.client.call('Lease/LeaseGrant', { ID: id, TTL: 60 })
  return id
}

const lock = (lease: number, onCall?: (call: ClientUnaryCall) => void): Promise<Answer> =>
  harness.client.call('Lock/Lock', { name: text('l'), lease }, onCall ? { onCall } : {})
const unlock = (key: unknown): Promise<Answer> =>
  harness.client.call('Lock/Unlock', { key: text(String(key)) })
const campaign = (lease: number, value: string): Promise<Answer> =>
  harness.client.call('Election/Campaign', { name: text('e'), lease, value: text(value) })
const leaderOf = (answer: Answer): object => {
  const { name, key, ...rest } = answer['leader'] as Record<string, string>
  return { name: text(name ?? ''), key: text(key ?? ''), ...rest }
}

/** Waits until there are `count` keys, and returns them. */
function keys(count: number): Promise<readonly string[]> {
  return until(`there are ${count} keys`, async () => {
    const all = { key: text('\0'), range_end: text('\0') }
    const { kvs = [] } = await harness.client.call('KV/Range', all)
    const found = (kvs as { key: string }[]).map(({ key }) => key)
    return found.length === count && found
  })
}

/** Waits until `waiters` calls are blocked, and asserts that `call` is still pending. */
async function expectWaiting(call: Promise<unknown>, waiters: number): Promise<void> {
  const watchers = () => valuesAt(harness.address, 'etcd_debugging_mvcc_watcher_total')
  const waiting = until(`${waiters} calls wait`, async () => (await watchers())[0] === waiters)
  expect(await Promise.race([call, waiting.then(() => 'waiting')])).toBe('waiting')
}

describe('a lock', () => {
  test('locking twice with the same lease returns the same key', async () => {
    const lease = await grant(0xabc)
    expect(await lock(lease)).toMatchObject({ key: 'l/abc', header: { revision: 2 } })
    expect(await lock(lease)).toMatchObject({ key: 'l/abc' })
    expect(await keys(1)).toEqual(['l/abc'])
  })

  test('a Lock request without a lease gets a 60-second lease', async () => {
    const { key } = await lock(0)
    const [, id] = String(key).split('/')
    const lease = harness.stateMachine.lease(BigInt(`0x${id}`))
    expect(lease).toMatchObject({ ttl: 60 })
  })

  test('waiting clients acquire the lock in FIFO order', async () => {
    const [a, b, c] = [await grant(1), await grant(2), await grant(3)]
    await lock(a)
    const second = lock(b)
    await keys(2)
    const third = lock(c)
    await keys(3)
    await expectWaiting(second, 2)
    await unlock('l/1')
    expect(await second).toMatchObject({ key: 'l/2' })
    await expectWaiting(third, 1)
    // Revoking the lease is equivalent to letting it expire.
    await harness.client.call('Lease/LeaseRevoke', { ID: b })
    expect(await third).toMatchObject({ key: 'l/3' })
  })

  test('a cancelled Lock request does not block later requests', async () => {
    const [a, b, c] = [await grant(1), await grant(2), await grant(3)]
    await lock(a)
    const calls: ClientUnaryCall[] = []
    const second = lock(b, (call) => calls.push(call)).catch(
      (error: { code: number }) => error.code,
    )
    await keys(2)
    const third = lock(c)
    await keys(3)
    calls[0]?.cancel()
    expect(await second).toBe(1)
    expect(await keys(2)).toEqual(['l/1', 'l/3'])
    await unlock('l/1')
    expect(await third).toMatchObject({ key: 'l/3' })
  })

  test('a client does not acquire the lock if its lease expires while it waits', async () => {
    const [a, b] = [await grant(1), await grant(2)]
    await lock(a)
    const expired = { code: 2, details: 'mutex: session is expired' }
    const refused = expect(lock(b)).rejects.toMatchObject(expired)
    await keys(2)
    await harness.client.call('Lease/LeaseRevoke', { ID: b })
    await unlock('l/1')
    await refused
    expect(await keys(0)).toEqual([])
  })

  test('a waiting Lock request fails if its key is deleted and recreated', async () => {
    const [a, b, c] = [await grant(1), await grant(2), await grant(3)]
    await lock(a)
    const lost = expect(lock(b)).rejects.toMatchObject({ details: 'mutex: session is expired' })
    await keys(2)
    const next = lock(c)
    await keys(3)
    await unlock('l/2')
    await keys(2)
    const again = lock(b)
    await keys(3)
    await unlock('l/1')
    expect(await next).toMatchObject({ key: 'l/3' })
    await lost
    await expectWaiting(again, 1)
    await unlock('l/3')
    expect(await again).toMatchObject({ key: 'l/2' })
  })

  test('cancelling a second Lock request with the same lease does not release the lock', async () => {
    const lease = await grant(1)
    await lock(lease)
    harness.node.hold()
    const calls: ClientUnaryCall[] = []
    const second = lock(lease, (call) => calls.push(call))
    await harness.node.holding(1)
    calls[0]?.cancel()
    await expect(second).rejects.toMatchObject({ code: 1 })
    // A round trip ensures that the server has received all earlier messages on this connection.
    await harness.client.call('Health/Check')
    harness.node.release()
    // Wait for another write, so that any cleanup after the cancellation has been applied.
    await grant(2)
    expect(await keys(1)).toEqual(['l/1'])
  })

  test('Lock fails if the lease does not exist', async () => {
    await expect(lock(99)).rejects.toMatchObject({
      code: 5,
      details: 'etcdserver: requested lease not found',
    })
  })

  test('waiting Lock requests fail when the server shuts down', async () => {
    await lock(await grant(1))
    const stopped = { code: 14, details: 'etcdserver: server stopped' }
    const refused = expect(lock(await grant(2))).rejects.toMatchObject(stopped)
    await keys(2)
    await harness.server[Symbol.asyncDispose]()
    await refused
  })
})

describe('an election', () => {
  test('the next candidate becomes leader when the current leader resigns', async () => {
    const first = await campaign(await grant(1), 'one')
    expect(first).toMatchObject({ leader: { name: 'e', key: 'e/1', rev: 2, lease: 1 } })
    const second = campaign(await grant(2), 'two')
    await keys(2)
    await expectWaiting(second, 1)
    const leader = () => harness.client.call('Election/Leader', { name: text('e') })
    expect(await leader()).toMatchObject({ kv: { key: 'e/1', value: 'one' } })
    await harness.client.call('Election/Proclaim', { leader: leaderOf(first), value: text('uno') })
    expect(await leader()).toMatchObject({ kv: { key: 'e/1', value: 'uno', version: 2 } })
    await harness.client.call('Election/Resign', { leader: leaderOf(first) })
    expect(await second).toMatchObject({ leader: { key: 'e/2', rev: 3 } })
    expect(await leader()).toMatchObject({ kv: { value: 'two' } })
  })

  test('a candidate is not elected if its lease expires while it waits', async () => {
    const first = await campaign(await grant(1), 'one')
    const dead = expect(campaign(await grant(2), 'two')).rejects.toMatchObject({
      code: 2,
      details: 'election: not leader',
    })
    await keys(2)
    await harness.client.call('Lease/LeaseRevoke', { ID: 2 })
    await harness.client.call('Election/Resign', { leader: leaderOf(first) })
    await dead
    expect(await keys(0)).toEqual([])
  })

  test('campaigning again with the same lease updates the value', async () => {
    await campaign(await grant(1), 'one')
    // As in etcd, the header has the revision at which the call joined the queue.
    expect(await campaign(1, 'uno')).toMatchObject({
      header: { revision: 2 },
      leader: { key: 'e/1', rev: 2 },
    })
    const { kv } = await harness.client.call('Election/Leader', { name: text('e') })
    expect(kv).toMatchObject({ value: 'uno', create_revision: 2 })
  })

  test('a Proclaim request without a lease gets a 60-second lease', async () => {
    const first = await campaign(await grant(1), 'one')
    const leader = { ...leaderOf(first), lease: 0 }
    await harness.client.call('Election/Proclaim', { leader, value: text('uno') })
    const { kv } = await harness.client.call('Election/Leader', { name: text('e') })
    const { value, lease } = kv as { value: string; lease: bigint | number }
    expect(value).toBe('uno')
    expect(harness.stateMachine.lease(BigInt(lease))).toMatchObject({ ttl: 60 })
  })

  test('Proclaim and Resign have no effect when called by a former leader', async () => {
    const first = await campaign(await grant(1), 'one')
    await harness.client.call('Lease/LeaseRevoke', { ID: 1 })
    const again = await campaign(await grant(1), 'again')
    await expect(
      harness.client.call('Election/Proclaim', { leader: leaderOf(first), value: text('x') }),
    ).rejects.toMatchObject({ code: 2, details: 'election: not leader' })
    await harness.client.call('Election/Resign', { leader: leaderOf(first) })
    const { kv } = await harness.client.call('Election/Leader', { name: text('e') })
    expect(kv).toMatchObject({ value: 'again' })
    expect(leaderOf(again)).toMatchObject({ lease: 1 })
  })

  test('election requests return errors when there is no leader or leader key', async () => {
    await expect(harness.client.call('Election/Leader', { name: text('e') })).rejects.toMatchObject(
      { code: 2, details: 'election: no leader' },
    )
    const missing = { code: 2, details: '"leader" field must be provided' }
    await expect(harness.client.call('Election/Resign', {})).rejects.toMatchObject(missing)
    await expect(harness.client.call('Election/Proclaim', {})).rejects.toMatchObject(missing)
  })

  test('Observe reports every change of leader or value', async () => {
    const seen: string[] = []
    const observed = harness.client.follow('Election/Observe', { name: text('e') }, (message) => {
      seen.push((message['kv'] as { value: string }).value)
    })
    const sees = async (wanted: readonly string[]): Promise<void> => {
      await until(() => seen.length >= wanted.length)
      expect(seen).toEqual(wanted)
    }
    const first = await campaign(await grant(1), 'one')
    await sees(['one'])
    await harness.client.call('Election/Proclaim', { leader: leaderOf(first), value: text('uno') })
    await sees(['one', 'uno'])
    const second = campaign(await grant(2), 'two')
    await keys(2)
    await harness.client.call('Election/Resign', { leader: leaderOf(first) })
    await second
    await sees(['one', 'uno', 'two'])
    await harness.client.call('Lease/LeaseRevoke', { ID: 2 })
    await campaign(await grant(3), 'three')
    await sees(['one', 'uno', 'two', 'three'])
    observed.cancel()
  })
})
