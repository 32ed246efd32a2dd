/** The calls that `startKvStore` shares with `@coracle/etcd-client`. */
import { virtualWorld } from '@coracle/test-clock'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test, vi } from 'vitest'
import { completeRange } from '../src/commands/arguments.ts'
import {
  decodeCommand,
  durableKvStateMachine,
  encodeCommand,
  type CommandInit,
  type KeyValue,
  type KvEvent,
  kvStateMachine,
} from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'
import { Model } from './model.ts'
import { SlowFiles } from './on-disk.ts'
import { bytes, text } from './requests.ts'

const sleep = (ms: number): Promise<void> => virtualWorld().clock.sleep(ms)
const show = (pair: KeyValue | null | undefined) =>
  pair
    ? `${text(pair.key)}=${text(pair.value)} ${pair.createRevision} ${pair.modRevision} ${pair.version} ${pair.lease}`
    : null

test.each([
  ['in memory', () => kvStateMachine()],
  ['on disk', () => durableKvStateMachine(new SlowFiles(), { cacheBytes: 0, segmentBytes: 400 })],
])('random calls on a follower match the model (%s)', async (_, create) => {
  const { kv, node } = await startCluster({ autoCompaction: false }, create)
  const model = new Model()
  const apply = (command: CommandInit) => model.apply(decodeCommand(encodeCommand(command)))
  const pick = (count: number): number => Math.floor(virtualWorld().environment.random() * count)
  const lease = await kv.leases.grant(3_600)
  apply({ type: 'lease-grant', request: lease })
  const watch = kv.watch({ prefix: '' }, { previous: true })
  const expectEvent = async (previous: KeyValue | null): Promise<void> =>
    expect(show(((await watch.next()).value as KvEvent).previous)).toBe(show(previous))
  const codeOf = (error: { code: string }) => ({ type: 'failure', code: error.code })

  for (let step = 0; step < scaled(20, 60); step++) {
    const keys = { from: `${pick(5)}`, to: `${5 + pick(5)}` }
    const interval = { key: bytes(keys.from), rangeEnd: bytes(keys.to) }
    for (let count = 0; count < 3; count++) {
      const [key, value, id] = [bytes(`${pick(9)}`), bytes(`${step}`), pick(2) ? lease.id : 0n]
      const put = apply({ type: 'put', request: { key, value, lease: id, prevKv: true } })
      if (put.type !== 'put') throw new Error('the model rejected a put')
      const { revision, previous } = await kv.put(key, value, { lease: id, previous: true })
      expect([revision, show(previous)]).toEqual([put.revision, show(put.prevKv)])
      await expectEvent(put.prevKv)
    }
    if (step % 10 === 0) await node.snapshot()

    const revision = Math.max(1, model.revision + 1 - pick(12))
    const options = { revision, limit: 1 + pick(4), keysOnly: !pick(2), countOnly: !pick(4) }
    const range = model.range(completeRange({ ...interval, ...options }))
    const read = await kv.range(keys, options).catch(codeOf)
    expect('pairs' in read ? [read.pairs.map(show), read.count, read.more] : read).toEqual(
      range.type === 'range' ? [range.kvs.map(show), range.count, range.more] : range,
    )
    expect((await kv.leases.get(lease, { keys: true }))?.keys.map(text)).toEqual(
      model.attached(lease.id).map(({ key }) => text(key)),
    )

    if (pick(3) === 0) {
      const compaction = apply({ type: 'compact', request: { revision } })
      expect(await kv.compact(revision, { physical: !pick(2) }).catch(codeOf)).toEqual(
        compaction.type === 'failure' ? compaction : undefined,
      )
    } else if (pick(2) === 0) {
      const deletion = apply({ type: 'delete-range', request: { ...interval, prevKv: true } })
      if (deletion.type !== 'delete-range') throw new Error('the model rejected a delete')
      const { previous = [], ...rest } = await kv.delete(keys, { previous: true })
      expect(rest).toEqual({ deleted: deletion.deleted, revision: deletion.revision })
      expect(previous.map(show)).toEqual(deletion.prevKvs.map(show))
      for (const pair of deletion.prevKvs) await expectEvent(pair)
    }
  }
})

test('forwarded puts return their own previous pairs, although messages are lost', async () => {
  const { kv, network } = await startCluster()
  let count = 0
  network.intercept((message) => (message.type === 'propose' && count++ % 3 === 0 ? null : message))
  const writes = []
  for (let value = 0; value < 20; value++) {
    writes.push(kv.put('key', `${value}`, { previous: true }))
    await sleep(1)
  }
  expect((await Promise.all(writes)).map(({ previous }) => previous?.text)).toEqual(
    writes.map((_, at) => (at === 0 ? undefined : `${at - 1}`)),
  )
})

test('results have no previous pairs unless they are requested and exist', async () => {
  const { kv } = await startCluster()
  const watch = kv.watch('key')
  expect(await kv.put('key', '', { previous: true })).toStrictEqual({ revision: 2 })
  expect(await kv.put('key', '')).toStrictEqual({ revision: 3 })
  expect(await kv.delete('other', { previous: true })).toStrictEqual({ deleted: 0, revision: 3 })
  expect(Object.keys((await watch.next()).value)).toEqual(['type', 'pair'])
})

test('a later page has a count only with countOnly', async () => {
  const { kv } = await startCluster()
  for (const key of 'abcd') await kv.put(key, '')
  const page = { after: 'a', limit: 1 }
  expect(await kv.range({ prefix: '' }, page)).not.toHaveProperty('count')
  expect((await kv.range({ prefix: '' }, { ...page, countOnly: true })).count).toBe(3)
})

test('a physical compaction waits until the history is removed', async () => {
  const create = () => kvStateMachine({ sweepAtOnce: 1 })
  const { kv, stateMachine } = await startCluster({ autoCompaction: false }, create)
  const success = Array.from({ length: 1_000 }, (_, at) => ({ put: `${at}`, value: '' }))
  for (let round = 0; round < 10; round++) await kv.txn({ success })
  await kv.compact(11, { physical: true })
  const size = stateMachine.sizeInUse
  await sleep(1_000)
  expect(stateMachine.sizeInUse).toBe(size)
})

describe('leases.get', () => {
  test('reports the remaining time until the lease expires', async () => {
    const { kv, leader } = await startCluster()
    await sleep(500)
    const lease = await leader.kv.leases.grant(10)
    await kv.put('key', '', { lease })
    await sleep(3_500)
    expect(await kv.leases.get(lease)).toEqual({ ...lease, remainingTtl: 6, keys: [] })
    await kv.leases.renew(lease)
    await sleep(500)
    expect(JSON.stringify(await kv.leases.get(`${lease.id}`, { keys: true }))).toBe(
      `{"id":"${lease.id}","ttl":10,"remainingTtl":9,"keys":["a2V5"]}`,
    )
    await sleep(15_000)
    expect(await kv.leases.get(lease)).toBeNull()
  })

  test('does not return a stale lease on a partitioned member', async () => {
    const { id, kv, isolate } = await startCluster()
    const lease = await kv.leases.grant(10)
    isolate(id)
    await expect(kv.leases.get(lease)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  })
})

describe('the progress of watchBatches', () => {
  test.each([
    [{}, 5_000],
    [{ progressIntervalMs: 300 }, 300],
  ])('lets an idle watch resume after a compaction (%o)', async (options, intervalMs) => {
    const { kv } = await startCluster()
    const { clock } = virtualWorld()
    const watch = kv.watchBatches('key', options)
    await watch.next()
    const [next, startMs] = [watch.next(), clock.now]
    for (const value of 'abc') await kv.put('other', value)
    expect((await next).value).toEqual({ events: [], revision: 4 })
    expect(clock.now - startMs).toBeCloseTo(intervalMs, -1)
    await watch.return!()

    await kv.compact(4)
    await kv.put('key', 'new')
    const resumed = kv.watch('key', { startRevision: 5 })
    expect((await resumed.next()).value).toMatchObject({ pair: { text: 'new' } })
  })

  test('survives a compaction of other keys while the first batch is handled', async () => {
    const { kv } = await startCluster()
    const watch = kv.watchBatches('key')
    await watch.next()
    for (const value of 'abc') await kv.put('other', value)
    await kv.compact(4)
    expect((await watch.next()).value).toEqual({ events: [], revision: 4 })
    await watch.return!()
  })

  test('is not reported while the revision stays the same', async () => {
    const { kv } = await startCluster()
    await kv.put('other', '')
    const watch = kv.watchBatches('key')
    await watch.next()
    const yielded = vi.fn<() => void>()
    const next = watch.next().then(yielded)
    await sleep(20_000)
    expect(yielded).not.toHaveBeenCalled()
    await Promise.all([watch.return!(), next])
  })

  test.each(['an abort', 'a shutdown'])(
    'leaves no timer after %s, even if the consumer has stopped reading',
    async (cause) => {
      const progressIntervalMs = 1_234
      const { environment } = virtualWorld()
      const timers = new Set<() => void>()
      const every: typeof environment.every = (intervalMs, beat) => {
        const stop = environment.every(intervalMs, beat)
        if (intervalMs === progressIntervalMs) timers.add(stop)
        return () => (timers.delete(stop), stop())
      }
      const { kv } = await startCluster({ environment: { ...environment, every } })
      const abort = new AbortController()
      const watch = kv.watchBatches('key', { progressIntervalMs, signal: abort.signal })
      await watch.next()
      const next = watch.next()
      await kv.get('key')
      expect(timers.size).toBe(1)
      await Promise.all([next, kv.put('key', '')])
      await (cause === 'an abort' ? abort.abort() : kv.close())
      await sleep(1)
      expect(timers.size).toBe(0)
    },
  )

  test('does not overtake the events of a slow consumer', async () => {
    const { kv } = await startCluster()
    const watch = kv.watchBatches('key', { progressIntervalMs: 10 })
    await watch.next()
    const first = watch.next()
    for (let count = 0; count < 10; count++) await kv.put('key', new Uint8Array(100_000))
    const { revision } = await kv.put('other', '')
    await sleep(100)
    let events = (await first).value.events.length
    for await (const batch of watch) {
      events += batch.events.length
      if (batch.revision === revision) break
    }
    expect(events).toBe(10)
  })
})
