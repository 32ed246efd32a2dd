import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { kvStateMachine, type KvStateMachine, type KvStateMachineOptions } from '../src/index.ts'
import { applyCompact, applyDelete, applyPut, applyTxn, op } from './requests.ts'
import { checkWatchModel } from './watch-model.ts'
import { opened, watch, watchRequest } from './watchers.ts'

/** Creates a store with revisions 2 to 5: put a=1, put b=1, put a=2, delete a. */
function filled(options: KvStateMachineOptions = {}): KvStateMachine {
  const machine = kvStateMachine(options)
  applyPut(machine, 'a', '1')
  applyPut(machine, 'b', '1')
  applyPut(machine, 'a', '2')
  applyDelete(machine, 'a')
  return machine
}

describe('watch events', () => {
  test('events are delivered synchronously, and only for the watched key', () => {
    const machine = kvStateMachine()
    const { stream, turns } = opened(machine)
    const a = watch(stream, watchRequest('a'))
    applyPut(machine, 'a', '1')
    applyPut(machine, 'b', '1')
    applyDelete(machine, 'a')
    expect(a.events).toEqual(['2 a=1', '4 -a'])
    expect(a.batches.map(({ revision }) => revision)).toEqual([2, 4])
    expect(turns.waiting).toBe(0)
  })

  test.each([
    ['a half-open range', 'a', 'c', ['2 a=1', '3 b=1', '4 a=2', '5 -a']],
    ['an unbounded range', 'aa', '\0', ['3 b=1', '6 c=1']],
    ['an empty range', 'a', 'a', []],
  ])('live and historical events are identical when watching %s', (_, key, end, expected) => {
    const live = kvStateMachine()
    const { stream, turns } = opened(live)
    const received = watch(stream, watchRequest(key, end))
    applyPut(live, 'a', '1')
    applyPut(live, 'b', '1')
    applyPut(live, 'a', '2')
    applyDelete(live, 'a')
    applyPut(live, 'c', '1')
    expect(received.events).toEqual(expected)
    const late = watch(stream, watchRequest(key, end, { startRevision: 1 }))
    turns.takeAll()
    expect(late.events).toEqual(expected)
  })

  test("a transaction's events are delivered atomically and in order", () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const all = watch(stream, watchRequest('\0', '\0'))
    applyTxn(machine, { success: [op.put('z', '1'), op.del('b'), op.put('c', '1')] })
    expect(all.batches).toHaveLength(1)
    expect(all.events).toEqual(['6 z=1', '6 -b', '6 c=1'])
    const late = watch(stream, watchRequest('\0', '\0', { startRevision: 6 }))
    turns.takeAll()
    expect(late.batches).toEqual(all.batches)
  })

  test('events are grouped by stream when they are delivered', () => {
    const machine = kvStateMachine()
    const [x, y] = [opened(machine).stream, opened(machine).stream]
    const order: string[] = []
    for (const name of ['x1', 'y1', 'x2', 'y2', 'x3'])
      watch(name.startsWith('x') ? x : y, watchRequest('a'), ({ revision }) =>
        order.push(`${revision} ${name}`),
      )
    applyPut(machine, 'a', '1')
    applyPut(machine, 'a', '2')
    const each = ['x1', 'x2', 'x3', 'y1', 'y2']
    expect(order).toEqual([2, 3].flatMap((revision) => each.map((name) => `${revision} ${name}`)))
  })

  test('noPut and noDelete filter events by type', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const noPut = watch(stream, watchRequest('\0', '\0', { startRevision: 1, noPut: true }))
    const noDelete = watch(stream, watchRequest('\0', '\0', { startRevision: 1, noDelete: true }))
    const neither = watch(stream, watchRequest('\0', '\0', { noPut: true, noDelete: true }))
    turns.takeAll()
    applyPut(machine, 'c')
    applyDelete(machine, 'c')
    expect(noPut.events).toEqual(['5 -a', '7 -c'])
    expect(noDelete.events).toEqual(['2 a=1', '3 b=1', '4 a=2', '6 c='])
    expect(neither.events).toEqual([])
  })

  test('events include prev_kv if requested, except for new keys', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const live = watch(stream, watchRequest('\0', '\0', { prevKv: true }))
    applyPut(machine, 'a', '3')
    applyPut(machine, 'a', '4')
    applyDelete(machine, 'a')
    const since = ['6 a=3', '7 a=4 (was 3)', '8 -a (was 4)']
    expect(live.events).toEqual(since)
    const late = watch(stream, watchRequest('\0', '\0', { startRevision: 1, prevKv: true }))
    turns.takeAll()
    expect(late.events).toEqual(['2 a=1', '3 b=1', '4 a=2 (was 1)', '5 -a (was 2)', ...since])
  })

  test('prev_kv is the value before the transaction, even if the key changes twice', () => {
    const machine = filled()
    const { stream } = opened(machine)
    const { events } = watch(stream, watchRequest('b', '', { prevKv: true }))
    applyTxn(machine, { success: [op.put('b', '2'), op.del('b', '\0')] })
    expect(events).toEqual(['6 b=2 (was 1)', '6 -b (was 1)'])
  })

  test('events omit prev_kv if the previous revision is compacted', () => {
    for (const options of [{}, { sweepAtOnce: 0, sweepPerCommand: 1 }]) {
      const machine = filled(options)
      applyCompact(machine, 4)
      const { stream, turns } = opened(machine)
      const late = watch(stream, watchRequest('\0', '\0', { startRevision: 4, prevKv: true }))
      turns.takeAll()
      expect(late.events).toEqual(['4 a=2', '5 -a (was 2)'])
    }
  })
})

describe('start revision', () => {
  test('a start revision of 0 starts the watch at the next revision', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const received = watch(stream, watchRequest('a'))
    expect(received.watcher.bookmark).toBe(5)
    turns.takeAll()
    applyPut(machine, 'a', '3')
    expect(received.events).toEqual(['6 a=3'])
  })

  test('a watcher receives no events or progress notifications before its start revision', () => {
    const machine = filled()
    const { stream } = opened(machine)
    const received = watch(stream, watchRequest('a', '', { startRevision: 7 }))
    expect([received.watcher.bookmark, stream.bookmark]).toEqual([null, null])
    applyPut(machine, 'a', '3')
    expect([received.watcher.bookmark, stream.bookmark]).toEqual([null, null])
    applyPut(machine, 'a', '4')
    expect(received.events).toEqual(['7 a=4'])
    expect([received.watcher.bookmark, stream.bookmark]).toEqual([7, 7])
  })

  test('a watch is cancelled if its start revision has been compacted', () => {
    const machine = filled()
    applyCompact(machine, 4)
    const { stream, turns } = opened(machine)
    const received = watch(stream, watchRequest('a', '', { startRevision: 3 }))
    expect(received.compacted).toBeNull()
    turns.takeAll()
    expect(received).toMatchObject({ compacted: 4, events: [] })
    applyPut(machine, 'a')
    expect(received.events).toEqual([])
  })

  // Regression test for etcd issues #18089 and #19179.
  test("a watch that starts at the compacted revision receives that revision's delete event", () => {
    for (const options of [{}, { sweepAtOnce: 0, sweepPerCommand: 1 }]) {
      const machine = filled(options)
      applyPut(machine, 'b', '2')
      applyCompact(machine, 5)
      applyPut(machine, 'b', '3')
      const { stream, turns } = opened(machine)
      const all = watch(stream, watchRequest('\0', '\0', { startRevision: 5 }))
      const a = watch(stream, watchRequest('a', '', { startRevision: 5 }))
      turns.takeAll()
      expect(all.events).toEqual(['5 -a', '6 b=2', '7 b=3'])
      expect(a.events).toEqual(['5 -a'])
    }
  })
})

describe('a paused stream', () => {
  test('a resumed stream receives the events that it missed', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const a = watch(stream, watchRequest('a'))
    const b = watch(stream, watchRequest('b'))
    stream.pause()
    applyPut(machine, 'a', '3')
    applyPut(machine, 'a', '4')
    expect(turns.waiting).toBe(0)
    expect([a.watcher.bookmark, b.watcher.bookmark, stream.bookmark]).toEqual([null, 7, null])
    stream.resume()
    expect(a.events).toEqual([])
    turns.takeAll()
    expect(a.events).toEqual(['6 a=3', '7 a=4'])
    expect(a.batches).toHaveLength(1)
    expect(stream.bookmark).toBe(7)
    applyPut(machine, 'a', '5')
    expect(a.events).toEqual(['6 a=3', '7 a=4', '8 a=5'])
  })

  test("no events are lost when a watcher's callback pauses the stream", () => {
    const machine = kvStateMachine()
    const { stream, turns } = opened(machine)
    const first = watch(stream, watchRequest('\0', '\0'), () => stream.pause())
    const second = watch(stream, watchRequest('\0', '\0'))
    applyTxn(machine, { success: [op.put('a', '1'), op.put('b', '1')] })
    expect([first.events.length, second.events.length]).toEqual([2, 0])
    stream.resume()
    turns.takeAll()
    expect(second.batches).toEqual(first.batches)
  })

  test('compaction cancels a paused watcher only if it has undelivered events', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const a = watch(stream, watchRequest('a'))
    const b = watch(stream, watchRequest('b'))
    stream.pause()
    applyPut(machine, 'a', '3')
    applyPut(machine, 'c', '3')
    applyCompact(machine, 7)
    stream.resume()
    turns.takeAll()
    expect(a).toMatchObject({ compacted: 7, events: [] })
    applyPut(machine, 'b', '4')
    expect(b).toMatchObject({ compacted: null, events: ['8 b=4'] })
  })
})

describe('history replay', () => {
  test('a watcher reports the revision that it will replay next', () => {
    const machine = filled({ replayPerTurn: 1 })
    const { stream, turns } = opened(machine)
    const { watcher } = watch(stream, watchRequest('a', '', { startRevision: 2 }))
    expect(watcher.behindFrom).toBe(2)
    turns.take()
    expect(watcher.behindFrom).toBe(3)
    turns.takeAll()
    expect(watcher.behindFrom).toBeNull()
  })

  test('all watchers share one scheduled callback', () => {
    const { stream, turns } = opened(filled())
    for (const key of 'abc') watch(stream, watchRequest(key, '', { startRevision: 1 }))
    expect(turns.waiting).toBe(1)
  })

  test('a watcher of a single key receives only that key from a revision that spans batches', () => {
    const machine = kvStateMachine({ replayPerTurn: 1 })
    applyTxn(machine, { success: [op.put('a', '1'), op.put('b', '1'), op.del('a', '\0')] })
    const { stream, turns } = opened(machine)
    const { batches, events } = watch(stream, watchRequest('a', '', { startRevision: 2 }))
    turns.takeAll()
    expect([batches.length, events]).toEqual([1, ['2 a=1', '2 -a']])
  })

  test('small reads for many watchers are spread over several event-loop iterations', () => {
    const { stream, turns } = opened(filled({ replayPerTurn: 100 }))
    const request = watchRequest('b', '', { startRevision: 1 })
    const all = Array.from({ length: 50 }, () => watch(stream, request))
    turns.take()
    const served = all.filter(({ events }) => events.length > 0).length
    expect(served).toBeGreaterThan(5)
    expect(served).toBeLessThan(25)
  })

  test.each([
    ['changes', 45, ''],
    ['bytes', 1, 'v'.repeat(5_000)],
  ])('watchers share one budget of %s per event-loop iteration', (_, writes, value) => {
    const machine = kvStateMachine({ replayPerTurn: 100, replayBatchBytes: 10_000 })
    for (let count = 0; count < writes; count++) applyPut(machine, 'a', value)
    const { stream, turns } = opened(machine)
    const request = watchRequest('a', '', { startRevision: 1 })
    const all = Array.from({ length: 10 }, () => watch(stream, request))
    turns.take()
    expect(all.filter(({ events }) => events.length > 0)).toHaveLength(2)
  })

  describe('of a range that is too busy for index lookups', () => {
    /** Creates a store in which revisions 2 to 31 each write the same 100 keys. */
    function busy(options: KvStateMachineOptions = {}): KvStateMachine {
      const machine = kvStateMachine(options)
      const success = Array.from({ length: 100 }, (_, at) => op.put(`k${at}`))
      for (let count = 0; count < 30; count++) applyTxn(machine, { success })
      return machine
    }
    const from = (startRevision: number, options = {}) =>
      watchRequest('k', 'l', { startRevision, ...options })

    test('watchers share a scan, but keep their own start revisions and filters', () => {
      const machine = busy()
      applyDelete(machine, 'k0')
      const { stream, turns } = opened(machine)
      const requests = [from(9), from(2), from(4, { noPut: true }), from(3, { prevKv: true })]
      const all = requests.map((request) => watch(stream, request))
      turns.takeAll()
      expect(all.map(({ events }) => [events.length, events[0], events.at(-1)])).toEqual([
        [2_301, '9 k0=', '32 -k0'],
        [3_001, '2 k0=', '32 -k0'],
        [1, '32 -k0', '32 -k0'],
        [2_901, '3 k0= (was )', '32 -k0 (was )'],
      ])
    })

    test('twenty watchers catch up in a few event-loop iterations, in complete revisions', () => {
      const { stream, turns } = opened(busy())
      const sizes = Array.from({ length: 20 }, (): number[] => [])
      for (const own of sizes)
        stream.watch(from(2), { events: ({ events }) => own.push(events.length), compacted() {} })
      for (let count = 0; count < 8; count++) turns.take()
      for (const own of sizes) expect(own.reduce((sum, size) => sum + size, 0)).toBe(3_000)
      expect(sizes.flat().filter((size) => size % 100 !== 0)).toEqual([])
    })

    test('the watcher that is furthest behind gets every second read', () => {
      const { stream, turns } = opened(busy({ replayPerTurn: 100 }))
      const all = [10, 10, 10, 2, 10, 10, 10, 10].map((start) => watch(stream, from(start)))
      // Each watcher spends its first iteration on an index lookup.
      for (let count = 0; count < all.length + 8; count++) turns.take()
      expect(all[3]!.batches.length).toBeGreaterThanOrEqual(4)
      expect(all[0]!.batches.length).toBeGreaterThan(0)
    })

    test('a watcher that has caught up uses the index when it next falls behind', () => {
      const machine = busy({ replayPerTurn: 100 })
      const { stream, turns } = opened(machine)
      watch(stream, from(2))
      turns.takeAll()
      stream.pause()
      applyPut(machine, 'k0')
      for (let count = 0; count < 200; count++) applyPut(machine, 'other')
      stream.resume()
      turns.take()
      expect(stream.bookmark).toBe(machine.revision)
    })

    test('a paused or cancelled watcher leaves the shared scan', () => {
      const machine = busy()
      const { stream, turns } = opened(machine)
      const slow = opened(machine, turns).stream
      const first = watch(stream, from(2), () => {
        slow.pause()
        cancelled.watcher.cancel()
      })
      const [paused, cancelled] = [watch(slow, from(2)), watch(stream, from(2))]
      turns.takeAll()
      expect([first.events.length, paused.events, cancelled.events]).toEqual([3_000, [], []])
      slow.resume()
      turns.takeAll()
      expect(paused.events).toEqual(first.events)
    })
  })

  test('watchers that are catching up are served in round-robin order', () => {
    const machine = kvStateMachine({ replayPerTurn: 10 })
    for (let at = 0; at < 100; at++) applyPut(machine, at % 2 === 0 ? 'a' : 'b', `${at}`)
    const { stream, turns } = opened(machine)
    const other = opened(machine, turns)
    const all = watch(stream, watchRequest('\0', '\0', { startRevision: 1 }))
    const a = watch(stream, watchRequest('a', '', { startRevision: 1 }))
    const b = watch(other.stream, watchRequest('b', '', { startRevision: 1 }))
    for (let round = 0; round < 8; round++) turns.take()
    for (const received of [all, a, b]) {
      expect(received.batches.length).toBeGreaterThan(0)
      expect(received.batches.length).toBeLessThan(8)
    }
    expect(all.batches[0]?.events).toHaveLength(10)
    expect(all.batches[0]?.revision).toBe(11)
    turns.takeAll()
    expect(all.events).toHaveLength(100)
    expect([a.events.length, b.events.length]).toEqual([50, 50])
    expect(stream.bookmark).toBe(101)
  })

  test('the limit of 1000 revisions per batch does not limit the events', () => {
    const machine = kvStateMachine({ replayPerTurn: 100_000 })
    for (let at = 0; at < 600; at++) applyTxn(machine, { success: [op.put('a'), op.put('b')] })
    const { stream, turns } = opened(machine)
    const { batches } = watch(stream, watchRequest('a', 'c', { startRevision: 1 }))
    turns.takeAll()
    expect(batches.map(({ events }) => events.length)).toEqual([1_200])
  })

  test('a batch of historical events is limited to 1000 revisions and about replayBatchBytes', () => {
    const machine = kvStateMachine({ replayPerTurn: 100_000, replayBatchBytes: 100_000 })
    for (let at = 0; at < 1_500; at++) applyPut(machine, 'a')
    for (let at = 0; at < 5; at++) applyPut(machine, 'a', 'v'.repeat(60_000))
    const { stream, turns } = opened(machine)
    const a = watch(stream, watchRequest('a', '', { startRevision: 1 }))
    const all = watch(stream, watchRequest('\0', '\0', { startRevision: 1 }))
    turns.takeAll()
    const sizes = [1000, 502, 2, 1]
    expect(a.batches.map(({ events }) => events.length)).toEqual(sizes)
    expect(all.batches.map(({ events }) => events.length)).toEqual(sizes)
  })
})

describe('cancellation', () => {
  test("a watcher that another watcher's callback cancels misses the current revision", () => {
    const machine = kvStateMachine()
    const { stream } = opened(machine)
    watch(stream, watchRequest('a'), () => second.watcher.cancel())
    const second = watch(stream, watchRequest('a'))
    applyPut(machine, 'a')
    expect(second.events).toEqual([])
  })

  test('cancelling a watcher twice does not affect other watchers', () => {
    const machine = filled()
    const { stream } = opened(machine)
    const request = watchRequest('b', '', { prevKv: true })
    const [leaving, staying] = [watch(stream, request), watch(stream, request)]
    leaving.watcher.cancel()
    leaving.watcher.cancel()
    applyPut(machine, 'b', '2')
    expect(staying.events).toEqual(['6 b=2 (was 1)'])
    staying.watcher.cancel()
    expect(stream.bookmark).toBeNull()
  })

  test('a watcher cancelled during replay receives no further events', () => {
    const machine = filled({ replayPerTurn: 1 })
    const { stream, turns } = opened(machine)
    const received = watch(stream, watchRequest('\0', '\0', { startRevision: 1 }))
    turns.take()
    received.watcher.cancel()
    received.watcher.cancel()
    turns.takeAll()
    applyPut(machine, 'a')
    expect(received.events).toEqual(['2 a=1'])
    expect(received.watcher.bookmark).toBeNull()
  })

  test('disposing a stream cancels only its own watchers', () => {
    const machine = filled()
    const one = opened(machine)
    const two = opened(machine)
    const a = watch(one.stream, watchRequest('a'))
    const b = watch(two.stream, watchRequest('a'))
    one.stream[Symbol.dispose]()
    applyPut(machine, 'a', '3')
    expect([a.events, b.events]).toEqual([[], ['6 a=3']])
    expect(() => watch(one.stream, watchRequest('a'))).toThrow(TypeError)
  })
})

describe('snapshot restore', () => {
  async function copyOf(machine: KvStateMachine): Promise<AsyncIterable<Uint8Array>> {
    return machine.snapshot()
  }

  test('watchers catch up after a newer snapshot is restored', async () => {
    const ahead = filled()
    const machine = kvStateMachine({ replayPerTurn: 1 })
    applyPut(machine, 'a', '1')
    const { stream, turns } = opened(machine)
    const all = watch(stream, watchRequest('\0', '\0'))
    const late = watch(stream, watchRequest('\0', '\0', { startRevision: 1 }))
    const future = watch(stream, watchRequest('\0', '\0', { startRevision: 5 }))
    await machine.restore(await copyOf(ahead))
    expect(stream.bookmark).toBeNull()
    const fresh = watch(stream, watchRequest('\0', '\0'))
    applyPut(machine, 'c', '1')
    turns.takeAll()
    applyPut(machine, 'c', '2')
    const rest = ['3 b=1', '4 a=2', '5 -a', '6 c=1', '7 c=2']
    expect(all.events).toEqual(rest)
    expect(late.events).toEqual(['2 a=1', ...rest])
    expect(future.events).toEqual(rest.slice(2))
    expect(fresh.events).toEqual(rest.slice(3))
    expect(stream.bookmark).toBe(7)
  })

  test('restoring a snapshot cancels watchers that need compacted revisions', async () => {
    const ahead = filled()
    applyCompact(ahead, 4)
    const machine = kvStateMachine()
    applyPut(machine, 'a', '1')
    const { stream, turns } = opened(machine)
    const received = watch(stream, watchRequest('b'))
    const future = watch(stream, watchRequest('a', '', { startRevision: 4 }))
    await machine.restore(await copyOf(ahead))
    turns.takeAll()
    expect(received).toMatchObject({ compacted: 4, events: [] })
    expect(future).toMatchObject({ compacted: null, events: ['4 a=2', '5 -a'] })
  })

  test('a future start revision still applies after an older snapshot is restored', async () => {
    const machine = filled()
    const { stream } = opened(machine)
    const { events } = watch(stream, watchRequest('a', '', { startRevision: 8 }))
    await machine.restore(kvStateMachine().snapshot())
    for (let revision = 2; revision <= 8; revision++) applyPut(machine, 'a')
    expect(events).toEqual(['8 a='])
  })

  test('events are not redelivered after an older snapshot is restored', async () => {
    const behind = kvStateMachine()
    applyPut(behind, 'a', '1')
    const machine = filled()
    const { stream, turns } = opened(machine)
    const synced = watch(stream, watchRequest('\0', '\0'))
    const reading = watch(stream, watchRequest('\0', '\0', { startRevision: 2 }))
    const later = watch(stream, watchRequest('\0', '\0', { startRevision: 4 }))
    await machine.restore(await copyOf(behind))
    applyPut(machine, 'b', '1')
    turns.takeAll()
    applyPut(machine, 'a', '2')
    expect(synced.watcher.bookmark).toBeNull()
    applyDelete(machine, 'a')
    expect(synced.watcher.bookmark).toBe(5)
    applyPut(machine, 'c', '1')
    expect(synced.events).toEqual(['6 c=1'])
    expect(reading.events).toEqual(['2 a=1', '3 b=1', '4 a=2', '5 -a', '6 c=1'])
    expect(later.events).toEqual(['4 a=2', '5 -a', '6 c=1'])
  })
})

describe('progress notifications', () => {
  test('a request is answered immediately, or ignored while a watcher catches up', () => {
    const machine = filled()
    const { stream, turns } = opened(machine)
    const reported: number[] = []
    const request = () => stream.requestBookmark!((revision) => reported.push(revision))
    request()
    watch(stream, watchRequest('a', '', { startRevision: 1 }))
    request()
    turns.takeAll()
    applyPut(machine, 'a')
    expect(reported).toEqual([])
    request()
    expect(reported).toEqual([6])
  })

  test('a revision is not reported before all watchers have received it', () => {
    const machine = kvStateMachine()
    const { stream } = opened(machine)
    const bookmarks: unknown[] = []
    watch(stream, watchRequest('a'), () => bookmarks.push(stream.bookmark))
    watch(stream, watchRequest('a'))
    applyPut(machine, 'a')
    expect([...bookmarks, stream.bookmark]).toEqual([null, 2])
  })
})

test('watch guarantees hold in a fixed sample of random histories', () =>
  checkWatchModel({ numRuns: scaled(5, 25), seed: 1 }))
