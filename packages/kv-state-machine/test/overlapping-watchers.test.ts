/** Watchers of different but overlapping ranges share their events, and are served in steps. */
import { until } from '@coracle/test-clock'
import * as fc from 'fast-check'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test, vi } from 'vitest'
import {
  encodeCommand,
  type KvCommand,
  type KvStateMachine,
  kvStateMachine,
  type WatchBatch,
  type WatchRequest,
} from '../src/index.ts'
import * as pair from '../src/store/pair.ts'
import { startCluster } from './kv-cluster.ts'
import { applyPut, applyTxn, del, op, put, txn } from './requests.ts'
import { ManualScheduler, opened, watch, watchRequest } from './watchers.ts'

const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))
const keyOf = (at: number): string => `k${String(at).padStart(5, '0')}`
const puts = (count: number) => times(count, (at) => op.put(keyOf(at), 'v'))

/** Counts the entries of the distinct arrays that these batches retain. */
function countEntries(batches: readonly WatchBatch[]): number {
  const arrays = new Set(batches.flatMap((batch) => batch.chunks ?? [batch.events]))
  return [...arrays].reduce((sum, { length }) => sum + length, 0)
}

/** A cooperative state machine whose watchers each have a stream, and record their batches. */
class Member {
  readonly turns = new ManualScheduler()
  readonly machine: KvStateMachine = kvStateMachine()
  /** Advances whenever it is read, so that each batch of a command takes a turn. */
  #now = 0
  readonly #cooperative = this.machine.cooperative({
    schedule: this.turns.schedule,
    now: () => (this.#now += 1_000),
  })
  /** The most batches that one turn has delivered. */
  peak = 0
  delivered = 0

  watch(request: WatchRequest) {
    const { stream } = opened(this.machine, this.turns)
    const seen = { stream, batches: [] as WatchBatch[], compacted: 0 }
    stream.watch(request, {
      events: (batch) => {
        seen.batches.push(batch)
        this.delivered += 1
      },
      compacted: (revision) => (seen.compacted = revision),
    })
    return seen
  }

  /** Watcher `at` follows the keys from `at` on. */
  watchNested(count: number, options: Partial<WatchRequest> = {}) {
    return times(count, (at) => this.watch(watchRequest(keyOf(at), 'l', options)))
  }

  /** Runs turns only until the commands are applied. */
  async apply(...commands: KvCommand[]): Promise<void> {
    const state = { isDone: false }
    const entries = commands.map((each) => ({ index: 1, term: 1, data: encodeCommand(each) }))
    const applying = this.#count(() => Promise.resolve(this.#cooperative.apply(entries)))
    const finished = applying.finally(() => (state.isDone = true))
    for (await Promise.resolve(); !state.isDone; await Promise.resolve())
      this.#count(() => this.turns.take())
    await finished
  }

  settle(): void {
    while (this.#count(() => this.turns.take()));
  }

  #count<Result>(turn: () => Result): Result {
    const before = this.delivered
    const result = turn()
    this.peak = Math.max(this.peak, this.delivered - before)
    return result
  }
}

const WRITE: KvCommand = { type: 'txn', request: txn({ success: puts(1_000) }) }
const lengths = ({ batches }: { batches: WatchBatch[] }): number[] =>
  batches.map(({ events }) => events.length)

test('each range receives its own changes in order, live and from history', () => {
  const name = fc.constantFrom(...'abcdefgh'.split(''))
  const flags = { prevKv: fc.boolean(), noPut: fc.boolean(), noDelete: fc.boolean() }
  const request = fc.tuple(
    name,
    fc.oneof(name, fc.constantFrom('', '\0')),
    fc.record({ ...flags, startRevision: fc.integer({ min: 2, max: 5 }) }),
  )
  const write = fc.uniqueArray(fc.tuple(name, fc.boolean()), { selector: ([key]) => key })
  const requests = fc.array(request, { maxLength: 30, size: 'max' })
  const property = fc.property(requests, fc.array(write), (ranges, writes) => {
    const machine = kvStateMachine()
    const { stream, turns } = opened(machine)
    const all = watch(stream, watchRequest('\0', '\0', { prevKv: true }))
    const live = ranges.map((each) => watch(stream, watchRequest(...each)))
    for (const each of writes)
      applyTxn(machine, { success: each.map(([key, is]) => (is ? op.put(key, 'v') : op.del(key))) })
    const replayed = ranges.map((each) => watch(stream, watchRequest(...each)))
    turns.takeAll()
    const expected = ranges.map(([from, to, { prevKv, noPut, noDelete, startRevision }]) =>
      all.events
        .filter((event) => {
          const [, revision, minus, key = ''] = /^(\d+) (-?)(.)/.exec(event)!
          const isInRange = to === '' ? key === from : key >= from && (to === '\0' || key < to)
          return isInRange && Number(revision) >= startRevision && !(minus ? noDelete : noPut)
        })
        .map((event) => (prevKv ? event : event.replace(' (was v)', ''))),
    )
    expect(live.map(({ events }) => events)).toEqual(expected)
    expect(replayed.map(({ events }) => events)).toEqual(expected)
  })
  fc.assert(property, { numRuns: scaled(40, 200) })
})

describe('a large delete for nested ranges', () => {
  test.each(['live', 'from history'])(
    'shares arrays and takes many turns (%s)',
    LONG,
    async (how) => {
      const member = new Member()
      applyTxn(member.machine, { success: puts(10_000) })
      const live = how === 'live' ? member.watchNested(200) : null
      await member.apply({ type: 'delete-range', request: del('k', 'l') })
      const all = live ?? member.watchNested(200, { startRevision: 3 })
      member.settle()
      expect(countEntries(all.flatMap(({ batches }) => batches))).toBeLessThan(300_000)
      expect(all.map(lengths)).toEqual(times(200, (at) => [10_000 - at]))
      expect(member.peak).toBeLessThan(100)
    },
  )
})

describe('a revision that is delivered over several turns', () => {
  test('precedes later revisions and progress notifications', async () => {
    const member = new Member()
    const all = member.watchNested(500)
    await member.apply(WRITE)
    expect(member.peak).toBeLessThan(100)
    const last = all.at(-1)!
    expect([last.batches, last.stream.bookmark]).toEqual([[], null])
    const progress: number[][] = []
    last.stream.requestBookmark!((revision) => progress.push([revision, last.batches.length]))
    const late = member.watch(watchRequest('k', 'l'))
    await member.apply({ type: 'put', request: put(keyOf(999), 'w') })
    member.settle()
    expect(all.map(lengths)).toEqual(times(500, (at) => [1_000 - at, 1]))
    expect([progress, lengths(late)]).toEqual([[[2, 1]], [1]])
  })

  test('is not lost to a compaction', async () => {
    const member = new Member()
    const all = member.watchNested(500)
    await member.apply(WRITE, WRITE, WRITE, { type: 'compact', request: { revision: 4 } })
    member.settle()
    expect(all.map(lengths)).toEqual(times(500, (at) => times(3, () => 1_000 - at)))
  })

  test('is replayed to a stream that pauses in the meantime', async () => {
    const member = new Member()
    const last = member.watchNested(500).at(-1)!
    await member.apply(WRITE)
    last.stream.pause()
    member.settle()
    expect(last.batches).toEqual([])
    last.stream.resume()
    member.settle()
    expect(lengths(last)).toEqual([501])
  })

  test.each(['older', 'newer'])('arrives once after a restore of the %s state', async (age) => {
    const [member, other] = [new Member(), kvStateMachine()]
    const all = member.watchNested(500)
    await member.apply(WRITE)
    if (age === 'newer') applyTxn(other, { success: puts(1_000) })
    await member.machine.restore(other.snapshot())
    member.settle()
    if (age === 'older') await member.apply(WRITE)
    member.settle()
    expect(all.map(lengths)).toEqual(times(500, (at) => [1_000 - at]))
  })
})

test.each([
  ['overlapping ranges', (at: number) => watchRequest(`j${at}`, 'l', { startRevision: 1 })],
  ['one key', () => watchRequest('k', '', { startRevision: 1 })],
])('many watchers of %s share the events of a short history', (_, requestOf) => {
  const member = new Member()
  times(500, () => applyPut(member.machine, 'k', 'v'))
  const all = times(400, (at) => member.watch(requestOf(at)))
  member.settle()
  const events = all.map(({ batches }) => batches.flatMap((batch) => batch.events))
  expect(events.map(({ length }) => length)).toEqual(times(400, () => 500))
  expect(new Set(events.flat()).size).toBeLessThan(25_000)
})

test(
  'watches that are not read stop getting their own copies, until they are closed',
  LONG,
  async () => {
    const { kv, stateMachine } = await startCluster()
    const watches = times(300, (at) => kv.watchBatches({ from: `j${at}`, to: 'l' }))
    for (const each of watches) await each.next()
    using copies = vi.spyOn(pair, 'toPair')
    for (let at = 0; at < 50; at++) await kv.put('k', new Uint8Array(4_000))
    // Each watch has buffered 200 kB, which is 60 MB if they share nothing.
    expect(copies.mock.calls.length * 4_000).toBeLessThan(20e6)
    for (const each of watches) await each.return!()
    const next = kv.watch('k').next()
    await until('the watch has started', () => stateMachine.watchCounts().watchers === 1)
    copies.mockClear()
    await kv.put('k', 'v')
    await next
    expect(copies).toHaveBeenCalledOnce()
  },
)

test('a command waits for the deliveries of the previous one, so watchers cannot fall further behind', async () => {
  const member = new Member()
  const watchers = member.watchNested(100)
  const command: KvCommand = { type: 'txn', request: txn({ success: puts(1_000) }) }
  await member.apply(...times(20, () => command))
  expect(Math.min(...watchers.map(({ batches }) => batches.length))).toBeGreaterThanOrEqual(19)
})

test('new watchers of previous values do not restart the matching of a revision', async () => {
  const member = new Member()
  const [first] = member.watchNested(2_000)
  // Unsorted keys make the matching take several turns.
  const success = times(1_000, (at) => op.put(keyOf((at * 617) % 1_000), 'v'))
  await member.apply({ type: 'txn', request: txn({ success }) })
  for (let turn = 0; turn < 50; turn++) {
    member.watch(watchRequest('other', '', { startRevision: 2, prevKv: true }))
    member.turns.take()
  }
  expect(first?.batches).toHaveLength(1)
})
