/** `get` with a `ttl`, and the deadlines that calls report. */
import { describe, expect, test } from 'vitest'
import type { KvError } from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'
import { HOUR_MS, RestartingCluster } from './restarting-cluster.ts'

describe('a get with a ttl', () => {
  test.each([
    ['extends', 5, 30],
    ['shortens', 86_400, 30],
  ])('%s the remaining time, and keeps the value', async (_, before, ttl) => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('login', 'ada', { ttl: before })
    const dueAt = cluster.now() + ttl * 1_000
    const pair = await cluster.at('b').get('login', { ttl })
    expect(pair).toMatchObject({ text: 'ada', version: 2 })
    expect(pair!.expiresAt! - dueAt).toBeGreaterThanOrEqual(0)
    const lateMs = (await cluster.deletionOf('a', 'login')) - pair!.expiresAt!
    expect(lateMs).toBeGreaterThanOrEqual(0)
    expect(lateMs).toBeLessThan(600)
  })

  test('writes nothing until the deadline is too early', async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('login', '', { ttl: 100 })
    const index = await cluster.at('a').node.read()
    for (const id of 'abc') {
      await cluster.sleep(1_200)
      await cluster.at(id).get('login', { ttl: 100 })
    }
    expect(await cluster.at('a').node.read()).toBe(index)
    await cluster.sleep(500)
    expect((await cluster.at('b').get('login', { ttl: 100 }))?.version).toBe(2)
  })

  test('changes the key once if many members call it concurrently', async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('login', 'ada', { ttl: 60 })
    const calls = Array.from('abcabcabc', (id) => cluster.at(id).get('login', { ttl: 3_600 }))
    for (const pair of await Promise.all(calls))
      expect(pair).toMatchObject({ text: 'ada', version: 2 })
  })

  test('does not change a missing key, a permanent key or a lock', async () => {
    const kv = (await RestartingCluster.of('a')).at('a')
    await kv.put('permanent', '')
    await kv.put('lock', '', { lease: await kv.leases.grant(60) })
    const index = await kv.node.read()
    expect(await kv.get('missing', { ttl: 600 })).toBeNull()
    for (const key of ['permanent', 'lock'])
      expect(await kv.get(key, { ttl: 600 })).not.toHaveProperty('expiresAt')
    expect(await kv.node.read()).toBe(index)
  })

  test.each([
    ['a delete', null, undefined],
    ['a permanent value', { text: 'new', lease: 0n }, undefined],
    ['an expiring value', { text: 'new', version: 3 }, 10],
  ])('does not undo %s between its read and its write', async (_, expected, ttl) => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('login', 'old', { ttl: 60 })
    const stopDropping = cluster.network.intercept((message) =>
      message.type === 'propose' ? null : message,
    )
    const refreshing = cluster.at('b').get('login', { ttl: 3_600 })
    await cluster.sleep(50)
    const kv = cluster.at('a')
    await (expected === null ? kv.delete('login') : kv.put('login', 'new', { ttl }))
    stopDropping()
    const matcher = expected && expect.objectContaining(expected)
    expect([await refreshing, await kv.get('login')]).toEqual([matcher, matcher])
  })

  test.each([
    ['reader', 'ahead', { b: HOUR_MS }],
    ['reader', 'behind', { b: -HOUR_MS }],
    ['writer', 'ahead', { a: HOUR_MS }],
    ['writer', 'behind', { a: -HOUR_MS }],
  ])(
    "keeps its promise if the %s's clock is %s, and the reader has lagged",
    async (_, __, errors) => {
      const cluster = await RestartingCluster.of('abc', {}, errors)
      cluster.network.partition(['b'], ['a', 'c'])
      await cluster.at('a').put('login', '', { ttl: 30 })
      await cluster.sleep(10_000)
      cluster.network.heal()
      await cluster.at('b').node.read()
      const dueAt = cluster.now() + 30_000
      await cluster.at('b').get('login', { ttl: 30 })
      const lateMs = (await cluster.deletionOf('a', 'login')) - dueAt
      expect(lateMs).toBeGreaterThanOrEqual(0)
      expect(lateMs).toBeLessThan(2_000)
    },
  )

  test('extends a key without a deadline, as 2.1 writes it', async () => {
    const { kv } = await startCluster()
    await kv.put('login', '', { ttl: 5 })
    const pair = await kv.get('login', { ttl: 600 })
    expect(pair).not.toHaveProperty('expiresAt')
    expect((await kv.leases.get(pair!.lease))?.remainingTtl).toBeGreaterThanOrEqual(600)
  })

  test.each([
    [{ ttl: 0 }, RangeError],
    [{ ttl: null }, TypeError],
    [{ ttl: 5, revision: 1 }, TypeError],
    [{ ttl: 5, consistency: { maxLagMs: 5 } }, TypeError],
    [{ ttl: 5, signal: AbortSignal.abort(new SyntaxError()) }, SyntaxError],
  ])('rejects %j', async (options, type) => {
    const kv = (await RestartingCluster.of('a')).at('a')
    await expect(kv.get('login', options as object)).rejects.toThrow(type)
  })
})

describe('expiresAt', () => {
  test('is the same in an addition, its errors, a pair and its JSON', async () => {
    const cluster = await RestartingCluster.of('a')
    const kv = cluster.at('a')
    const { expiresAt } = await kv.add('limit', 1, { ttl: 60 })
    expect(expiresAt! - cluster.now()).toBeGreaterThanOrEqual(60_000)
    expect(await kv.add('limit', 1, { ttl: 600 })).toMatchObject({ expiresAt })
    expect(JSON.parse(JSON.stringify(await kv.get('limit')))).toMatchObject({ expiresAt })
    const error = { code: 'OUT_OF_RANGE', key: 'limit', expiresAt }
    await expect(kv.add('limit', 1, { max: 2 })).rejects.toMatchObject(error)
    const success = [
      { add: 'other', by: 1 },
      { add: 'limit', by: 1, max: 2 },
    ]
    await expect(kv.txn({ success })).rejects.toMatchObject(error)
  })

  test('is absent for a permanent key, whose error still has the key, but not in its message', async () => {
    const kv = (await RestartingCluster.of('a')).at('a')
    expect(await kv.add('n', 1)).not.toHaveProperty('expiresAt')
    await kv.put('secret', 'text')
    const error = (await kv.add('secret', 1).catch((cause: unknown) => cause)) as KvError
    expect(error).toMatchObject({ code: 'NOT_AN_INTEGER', key: 'secret' })
    expect(error).not.toHaveProperty('expiresAt')
    expect(error.message).not.toContain('secret')
  })

  test('is the same for the keys of one transaction, even if they fill a lease', async () => {
    const kv = (await RestartingCluster.of('a')).at('a')
    const puts = (prefix: string, length: number) =>
      Array.from({ length }, (_, at) => ({ put: `${prefix}/${at}`, value: '', ttl: 3_600 }))
    await kv.txn({ success: puts('a', 999) })
    await kv.txn({ success: puts('b', 3) })
    const { pairs } = await kv.range({ prefix: 'b/' })
    expect(new Set(pairs.map(({ lease }) => lease)).size).toBe(1)
  })
})
