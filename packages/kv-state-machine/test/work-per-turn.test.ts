/** Many concurrent calls, or one large call, must not do all their work in one event-loop iteration. */
import { until, virtualWorld } from '@coracle/test-clock'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test, vi } from 'vitest'
import { type KvEvent, kvStateMachine, type KvStore } from '../src/index.ts'
import * as pair from '../src/store/pair.ts'
import { startCluster } from './kv-cluster.ts'
import { applyTxn, op, read } from './requests.ts'
import { opened, watch, watchRequest } from './watchers.ts'

const ALL = { prefix: '' }
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))

/** Counts work by event-loop iteration. The virtual clock advances between two iterations. */
class Work {
  total = 0
  readonly #byTime = new Map<number, number>()

  readonly add = (count = 1): void => {
    const { now } = virtualWorld().clock
    this.#byTime.set(now, (this.#byTime.get(now) ?? 0) + count)
    this.total += count
  }

  get peak(): number {
    return Math.max(...this.#byTime.values())
  }
}

async function fill(kv: KvStore, count: number): Promise<void> {
  for (let from = 0; from < count; from += 1_000) {
    const length = Math.min(1_000, count - from)
    await kv.txn({ success: times(length, (at) => ({ put: `k${from + at}`, value: 'v' })) })
  }
}

describe('watchers with the same request', () => {
  test.each([
    ['live', 0],
    ['from history', 2],
  ])('share one array of events (%s)', (_, startRevision) => {
    const machine = kvStateMachine()
    const write = () => applyTxn(machine, { success: times(3_000, (at) => op.put(`k${at}`, 'v')) })
    if (startRevision > 0) write()
    const { stream, turns } = opened(machine)
    const all = times(50, () => watch(stream, watchRequest('k', 'l', { startRevision })))
    if (startRevision === 0) write()
    turns.takeAll()
    expect(all.map(({ events }) => events.length)).toEqual(times(50, () => 3_000))
    expect(new Set(all.map(({ batches }) => batches[0]?.events)).size).toBe(1)
  })

  test('start and end independently', () => {
    const machine = kvStateMachine()
    const { stream, turns } = opened(machine)
    const from = (startRevision: number) => watch(stream, watchRequest('a', 'z', { startRevision }))
    const write = (key: string) => applyTxn(machine, { success: [op.put(key, '')] })
    const [cancelled, future] = [from(0), from(4)]
    write('a')
    cancelled.watcher.cancel()
    write('b')
    write('c')
    const late = [from(2), from(3)]
    turns.takeAll()
    expect([cancelled, future, ...late].map(({ events }) => events.join())).toEqual([
      '2 a=',
      '4 c=',
      '2 a=,3 b=,4 c=',
      '3 b=,4 c=',
    ])
  })
})

describe('many watches', () => {
  test.each(['watch', 'watchBatches'] as const)('of %s() share a budget', async (method) => {
    const { kv } = await startCluster()
    const [copied, received] = [new Work(), new Work()]
    const { toPair } = pair
    using _ = vi.spyOn(pair, 'toPair').mockImplementation((kv) => (copied.add(), toPair(kv)))
    const consume = async (): Promise<void> => {
      for await (const item of kv[method](ALL))
        received.add('events' in item ? item.events.length : 1)
    }
    const consumers = times(30, consume)
    await fill(kv, 1_000)
    await until('all events have arrived', () => received.total === 30_000)
    expect(Math.max(copied.peak, received.peak)).toBeLessThan(10_000)
    await kv.close()
    await Promise.all(consumers)
  })

  test("own their pairs, which do not refer to the store's memory", async () => {
    const { kv, stateMachine } = await startCluster()
    const watches = times(20, () => kv.watch(ALL))
    const first = Promise.all(watches.map((each) => each.next()))
    await fill(kv, 500)
    await first
    read(stateMachine, 'k1').kvs[0]!.value.fill(0)
    for (const each of watches) {
      const event = (await each.next()).value as KvEvent
      expect([event.pair.keyText, event.pair.text]).toEqual(['k1', 'v'])
      event.pair.value.fill(0)
    }
  })

  test.each(['an abort', 'a shutdown'])('end over several iterations after %s', async (cause) => {
    const { kv } = await startCluster()
    const abort = new AbortController()
    const ended = new Work()
    const next = () => kv.watch('key', { signal: abort.signal }).next()
    const all = times(10_000, () => next().then(() => ended.add()))
    await kv.get('key')
    await (cause === 'an abort' ? abort.abort() : kv.close())
    await Promise.all(all)
    expect(ended.peak).toBeLessThan(5_000)
  })
})

describe('many reads', () => {
  test('of short ranges share a budget', async () => {
    const { kv } = await startCluster()
    await fill(kv, 100)
    const work = new Work()
    await Promise.all(times(600, () => kv.range(ALL).then(({ pairs }) => work.add(pairs.length))))
    expect([work.total, work.peak < 30_000]).toEqual([60_000, true])
  })

  test.each(['an abort', 'a shutdown'])('that wait for the budget end after %s', async (cause) => {
    const { kv, stateMachine } = await startCluster()
    const abort = new AbortController()
    const ranges = times(5_000, () => kv.range(ALL, { signal: abort.signal }))
    const outcomes = Promise.allSettled(ranges)
    await ranges[0]
    await (cause === 'an abort' ? abort.abort() : kv.close())
    const before = stateMachine.counts.ranges
    const reason = cause === 'an abort' ? { name: 'AbortError' } : { code: 'STOPPED' }
    expect((await outcomes).at(-1)).toMatchObject({ reason })
    expect(stateMachine.counts.ranges).toBe(before)
  })

  test('of a large value share a budget, and get their own buffers', async () => {
    const { kv } = await startCluster()
    await kv.put('key', new Uint8Array(1 << 20))
    const work = new Work()
    const get = async () => work.add((await kv.get('key'))!.value.buffer.byteLength >> 20)
    await Promise.all(times(60, get))
    expect([work.total, work.peak < 30]).toEqual([60, true])
  })
})

test('renewed leases end over several iterations, before the store has closed', LONG, async () => {
  const { kv } = await startCluster()
  const ended = new Work()
  for (const lease of await Promise.all(times(3_000, () => kv.lease(3_600))))
    lease.ended.addEventListener('abort', () => ended.add())
  await kv.close()
  expect([ended.total, ended.peak < 2_000]).toEqual([3_000, true])
})

describe('a mirror', () => {
  test('wakes only the callers whose revision it has reached, with one timer for all', async () => {
    const { kv } = await startCluster()
    const mirror = await kv.mirror('key')
    const every = vi.spyOn(virtualWorld().environment, 'every')
    const reached: number[] = []
    const wait = (revision: number) => mirror.reached(revision).then(() => reached.push(revision))
    const all = Promise.allSettled([...times(100, (at) => wait(101 - at)), wait(3)])
    expect(every).toHaveBeenCalledOnce()
    for (const key of ['key', 'other', 'other']) await kv.put(key, '')
    await until('the callers have resumed', () => reached.length >= 4)
    expect(reached).toEqual([2, 3, 3, 4])
    const failures = (await all).flatMap((each) => ('reason' in each ? [each.reason.code] : []))
    expect(failures).toEqual(times(97, () => 'UNAVAILABLE'))
  })

  test('rejects its callers with STOPPED while its store ends many leases', LONG, async () => {
    const { kv } = await startCluster()
    await Promise.all(times(3_000, () => kv.lease(3_600)))
    const waiting = (await kv.mirror('key')).reached(2).catch((error: unknown) => error)
    await kv.close()
    expect(await waiting).toMatchObject({ code: 'STOPPED' })
  })

  test('fills its Map in steps', LONG, async () => {
    const { kv } = await startCluster()
    await fill(kv, 50_000)
    const work = new Work()
    const { set } = Map.prototype
    using _ = vi.spyOn(Map.prototype, 'set').mockImplementation(function (
      this: unknown,
      key,
      value,
    ) {
      if (value instanceof Object && 'keyText' in value) work.add()
      return Reflect.apply(set, this, [key, value])
    })
    expect((await kv.mirror(ALL)).pairs.size).toBe(50_000)
    expect([work.total, work.peak < 25_000]).toEqual([50_000, true])
  })

  test('never has part of a large revision in its Map', LONG, async () => {
    const { kv } = await startCluster()
    await fill(kv, 50_000)
    const { pairs } = await kv.mirror(ALL)
    const deleted = kv.delete(ALL)
    const sizes = new Set<number>()
    // Like `structuredClone`, this reads the Map's contents without using its own properties.
    while (!sizes.add(Reflect.get(Map.prototype, 'size', pairs)).has(0))
      await new Promise<void>((resolve) => virtualWorld().environment.schedule(resolve))
    await deleted
    expect([...sizes]).toEqual([50_000, 0])
  })
})

test('the events of a large revision have their previous pairs', async () => {
  const { kv } = await startCluster()
  await fill(kv, 2_000)
  const first = kv.watch(ALL, { previous: true }).next()
  await kv.delete(ALL)
  expect(((await first).value as KvEvent).previous?.text).toBe('v')
})

test('concurrent gets are answered over several iterations', async () => {
  const { kv } = await startCluster()
  await kv.put('key', 'v')
  const answered = new Work()
  await Promise.all(times(12_000, () => kv.get('key').then(() => answered.add())))
  expect(answered.peak).toBeLessThanOrEqual(5_000)
})

test('a burst of puts to many watchers is applied over several iterations', async () => {
  const { kv, stateMachine } = await startCluster()
  const work = new Work()
  using stream = stateMachine.watchStream(virtualWorld().environment)
  times(500, () => stream.watch(watchRequest('key'), { events: () => work.add(), compacted() {} }))
  await Promise.all(times(200, () => kv.put('key', '')))
  expect([work.total, work.peak < 50_000]).toEqual([100_000, true])
})

test('a store with a million leases rejects a grant', async () => {
  const { kv, stateMachine } = await startCluster()
  const size = vi.spyOn(stateMachine, 'currentLeases', 'get')
  size.mockReturnValue({ ...stateMachine.currentLeases, size: 1_000_000 })
  await expect(kv.lease(10)).rejects.toMatchObject({
    code: 'NO_SPACE',
    message: expect.stringContaining('none was granted'),
  })
  size.mockRestore()
  expect(await kv.leases.grant(10)).toMatchObject({ ttl: 10 })
})
