import * as fc from 'fast-check'
import { scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test, vi } from 'vitest'
import {
  encodeCommand,
  type KvCommand,
  type CooperativeKvStateMachine,
  type KvResult,
  type KvStateMachine,
  type KvStateMachineOptions,
  kvStateMachine,
  PairsGoneError,
  type RangeReading,
} from '../src/index.ts'
import type * as History from '../src/watch/history.ts'
import { Model } from './model.ts'
import { command, range as anyRange } from './random-commands.ts'
import { apply, applyCompact, applyPut, del, pairs, put, range, read, txn } from './requests.ts'
import { type WatchRecord, watch, watchRequest } from './watchers.ts'

// Use a tiny batch size so that a few keys exercise the multi-batch paths.
vi.mock('../src/tasks/batch-size.ts', () => ({ BATCH_SIZE: 2 }))

/** Counts the watch events created so far. */
let eventsMade = 0
vi.mock('../src/watch/history.ts', async (original) => {
  const history = await original<typeof History>()
  const toEvent: typeof history.toEvent = (...args) => {
    eventsMade += 1
    return history.toEvent(...args)
  }
  return { ...history, toEvent }
})

/** A state machine on an event loop that the test controls. */
class Loop {
  readonly machine: KvStateMachine
  readonly turns: (() => void)[] = []
  readonly schedule = (turn: () => void): void => void this.turns.push(turn)
  /** A fake clock that advances so fast that the scheduler yields after every batch. */
  #nowMs = 0
  readonly cooperative: CooperativeKvStateMachine

  constructor(options: KvStateMachineOptions = {}) {
    this.machine = kvStateMachine({ maxHeldBytes: 1, ...options })
    const now = (): number => (this.#nowMs += 1_000)
    this.cooperative = this.machine.cooperative({ schedule: this.schedule, now })
  }

  /** Runs the event loop until `work` settles, calling `between` before each iteration. */
  async until<Result>(work: Result | Promise<Result>, between = (): void => {}): Promise<Result> {
    if (!(work instanceof Promise)) return work
    const state = { isDone: false }
    const end = (): void => {
      state.isDone = true
    }
    work.then(end, end)
    await microtasks()
    for (let quiet = 0; !state.isDone;) {
      between()
      quiet = this.turns.length === 0 ? quiet + 1 : 0
      if (quiet > 100) throw new Error('the promise is pending, but no callback is scheduled')
      this.turns.shift()?.()
      await microtasks()
    }
    return work
  }

  async apply(next: KvCommand, between?: () => void): Promise<KvResult> {
    const data = encodeCommand(next)
    const results = await this.until(this.cooperative.apply([{ index: 1, term: 1, data }]), between)
    return results[0]!
  }
}

/** Drains the microtask queue. */
async function microtasks(): Promise<void> {
  for (let at = 0; at < 20; at++) await Promise.resolve()
}

/** Loads all key-value pairs of a lazy result into an array. */
function whole(result: RangeReading | KvResult): unknown {
  return 'kvs' in result ? { ...result, kvs: [...result.kvs] } : result
}

const ALL = range('\0', '\0')

describe('cooperative scheduling', () => {
  test('a read sees one consistent revision while commands run concurrently', async () => {
    const step = fc.oneof(
      { weight: 3, arbitrary: fc.record({ command }) },
      { weight: 2, arbitrary: fc.record({ range: anyRange }) },
    )
    const run = async (steps: readonly ({ command: KvCommand } | { range: typeof ALL })[]) => {
      const loop = new Loop()
      const model = new Model()
      const reads: { answer: unknown; expected: unknown }[] = []
      for (const next of steps) {
        if ('range' in next) {
          const answer = Promise.resolve(loop.cooperative.range(next.range)).then(whole)
          reads.push({ answer, expected: model.range(next.range) })
          continue
        }
        const before = model.copy()
        const result = await loop.apply(next.command, () => {
          expect(loop.machine.range(ALL)).toEqual(before.range(ALL))
          expect(loop.machine.keyCount).toBe(before.range(ALL).type === 'range' ? count(before) : 0)
          for (const { id } of before.leases)
            expect(loop.machine.keysOfLease(id)).toEqual(before.attached(id).map(({ key }) => key))
        })
        expect(result).toEqual(model.apply(next.command))
      }
      for (const { answer, expected } of reads)
        expect(await loop.until(answer as Promise<unknown>)).toEqual(expected)
      expect(loop.machine.range(ALL)).toEqual(model.range(ALL))
    }
    await fc.assert(fc.asyncProperty(fc.array(step, { maxLength: 25, size: 'max' }), run), {
      numRuns: scaled(50, 150),
    })
  })

  test('a large transaction yields to the event loop', async () => {
    const loop = new Loop()
    const success = Array.from(
      { length: 20 },
      (_, at) => ({ type: 'put', request: put(`k${at}`, '') }) as const,
    )
    let turns = 0
    await loop.apply({ type: 'txn', request: txn({ success }) }, () => turns++)
    expect(turns).toBeGreaterThanOrEqual(10)
    expect(loop.machine.keyCount).toBe(20)
  })

  test('batched and synchronous execution produce the same state', async () => {
    const loop = new Loop()
    const other = kvStateMachine()
    const commands: KvCommand[] = [
      { type: 'lease-grant', request: { id: 7n, ttl: 5 } },
      ...Array.from({ length: 20 }, (_, at): KvCommand => {
        return { type: 'put', request: put(`k${at}`, '', { lease: at % 3 === 0 ? 7n : 0n }) }
      }),
      { type: 'lease-revoke', request: { id: 7n, renewal: 0 } },
      { type: 'delete-range', request: del('k1', 'k2', { prevKv: true }) },
      { type: 'compact', request: { revision: 15 } },
    ]
    for (const next of commands) expect(await loop.apply(next)).toEqual(apply(other, next))
    expect(loop.machine.hashKv(0)).toEqual(other.hashKv(0))
    expect(await loop.until(loop.cooperative.hash())).toBe(other.hash())
    expect(await loop.until(loop.cooperative.hashKv(16))).toEqual(other.hashKv(16))
  })

  test('hashKvBefore returns the same hash before and after a compaction', async () => {
    const loop = new Loop()
    for (let at = 0; at < 9; at++) applyPut(loop.machine, `k${at % 4}`, `${at}`)
    await loop.apply({ type: 'compact', request: { revision: 4 } })
    const then = await loop.until(loop.cooperative.hashKvBefore(8))
    expect(then).toMatchObject({ type: 'hash', compactRevision: 4, hashRevision: 8 })
    await loop.apply({ type: 'compact', request: { revision: 8 } })
    applyPut(loop.machine, 'k1', 'later')
    expect(await loop.until(loop.cooperative.hashKvBefore(8))).toEqual({ ...then, revision: 11 })
    // Unlike hashKvBefore, hashKv hashes the state after the compaction, for backward
    // compatibility.
    expect(await loop.until(loop.cooperative.hashKv(8))).toMatchObject({ compactRevision: 8 })
    expect(await loop.until(loop.cooperative.hashKvBefore(0))).toEqual(loop.machine.hashKv(0))
    expect(await loop.until(loop.cooperative.hashKvBefore(7))).toMatchObject({ code: 'COMPACTED' })
  })

  test('compacting at revision 0 does not affect later requests for the current KV hash', async () => {
    const loop = new Loop()
    applyPut(loop.machine, 'k1', 'before')
    await loop.apply({ type: 'compact', request: { revision: 0 } })
    applyPut(loop.machine, 'k1', 'after')
    expect(await loop.until(loop.cooperative.hashKvBefore(0))).toEqual(loop.machine.hashKv(0))
  })

  test("a snapshot taken while a command is running excludes that command's changes", async () => {
    const loop = new Loop()
    for (const key of 'abcdefgh') applyPut(loop.machine, key)
    const hash = loop.machine.hash()
    let chunks: AsyncIterable<Uint8Array> | null = null
    await loop.apply({ type: 'delete-range', request: del('\0', '\0') }, () => {
      if (loop.machine.hash() === hash) chunks = loop.cooperative.snapshot()
    })
    expect(loop.machine.keyCount).toBe(0)
    const restored = new Loop()
    const restoring = restored.cooperative.restore(chunks!)
    await Promise.all([loop.until(restoring), restored.until(restoring)])
    expect(restored.machine.hash()).toBe(hash)
  })

  test('the state machine yields to the event loop while applying many small commands', async () => {
    const loop = new Loop()
    const commands = Array.from({ length: 10 }, (_, at) => ({
      index: at + 1,
      term: 1,
      data: encodeCommand({ type: 'put', request: put(`k${at}`) }),
    }))
    const seen: number[] = []
    await loop.until(loop.cooperative.apply(commands), () => seen.push(loop.machine.keyCount))
    expect(new Set(seen)).toEqual(new Set([2, 4, 6, 8]))
  })

  test("watchers receive a large command's events atomically and exactly once", async () => {
    const loop = new Loop()
    for (const key of 'abcdefgh') applyPut(loop.machine, key)
    const received: string[][] = []
    using stream = loop.machine.watchStream({ schedule: (turn) => loop.turns.push(turn) })
    const watch = (): unknown =>
      stream.watch(
        { ...range('\0', '\0'), startRevision: 0, prevKv: true, noPut: false, noDelete: false },
        {
          events: ({ events }) =>
            void received.push(events.map(({ prevKv }) => pairs({ kvs: [prevKv!] })[0]!)),
          compacted: () => {},
        },
      )
    watch()
    let isSecond = false
    await loop.apply({ type: 'delete-range', request: del('b', 'h') }, () => {
      if (!isSecond) watch()
      isSecond = true
    })
    const all = ['b=', 'c=', 'd=', 'e=', 'f=', 'g=']
    while (loop.turns.length > 0) loop.turns.shift()?.()
    expect(received).toEqual([all, all])
  })

  describe('watch events for a large delete', () => {
    const keys = 'abcdefghijklmnopqrst'
    const everything: KvCommand = { type: 'delete-range', request: del('\0', '\0') }
    const deleted = Array.from(keys, (key) => `${keys.length + 2} -${key}`)

    function filled(): Loop {
      // Use the same batch size for history replay as for commands.
      const loop = new Loop({ replayPerTurn: 2 })
      for (const key of keys) applyPut(loop.machine, key, key)
      return loop
    }

    test.each([1, 3])(
      'events are collected in batches when there are %i watchers',
      async (count) => {
        const loop = filled()
        const before = loop.machine.revision
        const received: WatchRecord[] = []
        for (let at = 0; at < count; at++) {
          const stream = loop.machine.watchStream(loop)
          received.push(watch(stream, watchRequest('\0', '\0', { prevKv: at === 1 })))
        }
        const made: number[] = []
        let last = eventsMade
        const result = await loop.apply(everything, () => {
          made.push(eventsMade - last)
          last = eventsMade
          // The delete stays invisible to readers until watchers are notified.
          expect(received.flatMap(({ batches }) => batches)).toEqual([])
          expect(loop.machine.revision).toBe(before)
          expect(loop.machine.range(ALL)).toMatchObject({ count: keys.length, revision: before })
        })
        expect(result).toMatchObject({ type: 'delete-range', deleted: keys.length })
        // A change has a second event if another watcher wants its previous pair.
        expect(Math.max(...made)).toBeLessThanOrEqual(count === 1 ? 2 : 4)
        expect(made.filter((events) => events > 0).length).toBeGreaterThanOrEqual(9)
        for (const { batches } of received) expect(batches).toHaveLength(1)
        for (const { events } of received)
          expect(events.map((event) => event.replace(/ \(was .\)/, ''))).toEqual(deleted)
      },
    )

    test('a lagging watcher receives all events of a large delete in one response', async () => {
      const loop = filled()
      await loop.apply(everything)
      applyPut(loop.machine, 'z', 'later')
      const stream = loop.machine.watchStream(loop)
      const startRevision = keys.length + 2
      const all = watch(stream, watchRequest('\0', '\0', { startRevision }))
      const other = watch(stream, watchRequest('\0', '\0', { startRevision }))
      while (loop.turns.length > 0) {
        const last = eventsMade
        loop.turns.shift()?.()
        expect(eventsMade - last).toBeLessThanOrEqual(2)
      }
      for (const { batches, events } of [all, other]) {
        expect(batches.map((batch) => batch.events.length)).toEqual([keys.length, 1])
        expect(events).toEqual([...deleted, `${keys.length + 3} z=later`])
      }
    })

    test('a watcher that is cancelled while catching up receives no events', async () => {
      const loop = filled()
      await loop.apply(everything)
      const stream = loop.machine.watchStream(loop)
      const request = watchRequest('\0', '\0', { startRevision: keys.length + 2 })
      const [leaving, staying] = [watch(stream, request), watch(stream, request)]
      for (let turn = 0; turn < 5; turn++) loop.turns.shift()?.()
      leaving.watcher.cancel()
      while (loop.turns.length > 0) loop.turns.shift()?.()
      expect(leaving.events).toEqual([])
      expect(staying.events).toEqual(deleted)
    })

    test('events are delivered exactly once despite concurrent watch, pause and cancel calls', async () => {
      for (let moment = 0; moment < 30; moment++) {
        const loop = filled()
        const stream = loop.machine.watchStream(loop)
        const paused = loop.machine.watchStream(loop)
        const request = watchRequest('\0', '\0')
        const received = [watch(stream, request), watch(paused, request)]
        const leaving = watch(stream, request)
        let turn = 0
        await loop.apply(everything, () => {
          if (turn === moment) {
            const startRevision = loop.machine.revision + 1
            received.push(watch(stream, request), watch(stream, { ...request, startRevision }))
            paused.pause()
            leaving.watcher.cancel()
          }
          if (turn === moment + 2) paused.resume()
          turn += 1
          expect(stream.bookmark ?? loop.machine.revision).toBe(loop.machine.revision)
        })
        paused.resume()
        while (loop.turns.length > 0) loop.turns.shift()?.()
        for (const { batches, events } of turn > moment ? received : received.slice(0, 2)) {
          expect(batches).toHaveLength(1)
          expect(events).toEqual(deleted)
        }
        expect(leaving.events).toEqual(turn > moment ? [] : deleted)
        expect(stream.bookmark).toBe(loop.machine.revision)
      }
    })

    test('no watch events are lost if a compaction immediately follows a large delete', async () => {
      const loop = filled()
      const received = watch(loop.machine.watchStream(loop), watchRequest('\0', '\0'))
      const next: KvCommand[] = [
        everything,
        { type: 'put', request: put('z') },
        { type: 'compact', request: { revision: keys.length + 3 } },
      ]
      const commands = next.map((each) => ({ index: 1, term: 1, data: encodeCommand(each) }))
      await loop.until(loop.cooperative.apply(commands))
      expect(received.compacted).toBeNull()
      expect(received.events).toEqual([...deleted, `${keys.length + 3} z=`])
    })
  })

  test('a slow read fails if it keeps too much compacted data in memory', async () => {
    const loop = new Loop()
    for (let at = 0; at < 9; at++) applyPut(loop.machine, `k${at}`, 'v'.repeat(300_000))
    const slow = (await loop.until(loop.cooperative.range(ALL))) as RangeReading
    expect([...slow.kvs]).toHaveLength(9)
    const reader = slow.kvs[Symbol.iterator]()
    expect(reader.next().done).toBe(false)
    for (let at = 0; at < 9; at++) applyPut(loop.machine, `k${at}`)
    applyCompact(loop.machine, loop.machine.revision)
    applyPut(loop.machine, 'another')
    expect(() => reader.next()).toThrow(PairsGoneError)
    expect(read(loop.machine, 'k1').count).toBe(1)
  })

  test('a cancelled read rejects and schedules no further work', async () => {
    const loop = new Loop()
    for (const key of 'abcdefgh') applyPut(loop.machine, key)
    const reader = { cancelled: false }
    const answer = loop.cooperative.readTxn(
      txn({ success: [{ type: 'range', request: ALL }] }),
      reader,
    )
    reader.cancelled = true
    await expect(loop.until(answer)).rejects.toThrow('the request was cancelled')
    expect(loop.turns).toEqual([])
  })
})

function count(model: Model): number {
  const all = model.range(ALL)
  return all.type === 'range' ? all.count : 0
}
