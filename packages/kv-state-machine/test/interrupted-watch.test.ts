/** Interrupts the background delivery of watch events after each event-loop iteration. */
import { describe, expect, test } from 'vitest'
import { kvStateMachine, type KvStateMachine, type WatchRequest } from '../src/index.ts'
import { applyCompact, applyPut, applyTxn, op } from './requests.ts'
import { opened, watch, watchRequest } from './watchers.ts'

const KEYS = ['a', 'b', 'c']
const revisions = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at)
const eventsOf = (from: number, to: number): string[] =>
  revisions(from, to).flatMap((revision) => KEYS.map((key) => `${revision} ${key}=${revision}`))
const allKeys = (options: Partial<WatchRequest> = {}) => watchRequest('a', 'd', options)

/** Writes all keys in each revision up to `last`, with the revision as their value. */
function writeUpTo(last: number, machine = kvStateMachine({ replayPerTurn: 1 })): KvStateMachine {
  for (const revision of revisions(machine.revision + 1, last))
    applyTxn(machine, { success: KEYS.map((key) => op.put(key, `${revision}`)) })
  return machine
}

describe.each([0, 1, 2, 3, 4, 5, 7])('after %i event-loop iterations', (iterations) => {
  /** Advances a watched store from revision 2 to 5 by a snapshot, and reads one change at a time. */
  async function delivering(request = allKeys()) {
    const machine = writeUpTo(2)
    const { stream, turns } = opened(machine)
    const received = watch(stream, request)
    await machine.restore(writeUpTo(5).snapshot())
    for (let count = 0; count < iterations; count++) turns.take()
    /** Completes the delivery, and then checks live delivery by writing up to revision 7. */
    const finish = (): void => {
      turns.takeAll()
      writeUpTo(7, machine)
    }
    return { machine, stream, turns, received, finish }
  }

  describe.each([
    ['live delivery', 0, 3],
    ['history replay', 2, 2],
  ])('of %s', (_, startRevision, first) => {
    test.each([1, 2, 3, 5, 6])(
      'a snapshot at revision %i neither loses nor duplicates events',
      async (revision) => {
        const { machine, stream, received, finish } = await delivering(allKeys({ startRevision }))
        await machine.restore(writeUpTo(revision).snapshot())
        finish()
        expect([received.events, stream.bookmark]).toEqual([eventsOf(first, 7), 7])
      },
    )

    test('a paused stream receives the remaining events when it is resumed', async () => {
      const { stream, turns, received, finish } = await delivering(allKeys({ startRevision }))
      const before = [...received.events]
      stream.pause()
      turns.takeAll()
      expect([received.events, stream.bookmark]).toEqual([before, null])
      stream.resume()
      finish()
      expect(received.events).toEqual(eventsOf(first, 7))
    })

    test('a brief pause does not split a revision', async () => {
      const { stream, turns, received, finish } = await delivering(allKeys({ startRevision }))
      stream.pause()
      turns.take()
      stream.resume()
      finish()
      expect(received.events).toEqual(eventsOf(first, 7))
      expect(received.batches.filter(({ events }) => events.length % 3 !== 0)).toEqual([])
    })

    test('a cancelled watcher receives no more events', async () => {
      const { machine, stream, received, finish } = await delivering(allKeys({ startRevision }))
      const before = [...received.events]
      received.watcher.cancel()
      const next = watch(stream, allKeys())
      finish()
      expect([received.events, next.events]).toEqual([before, eventsOf(6, 7)])
      expect(machine.watchCounts()).toEqual({ streams: 1, watchers: 1, behind: 0 })
    })

    test('new watchers receive all events from their start revisions', async () => {
      const { stream, received, finish } = await delivering(allKeys({ startRevision }))
      const starts = revisions(2, 7)
      const added = starts.map((start) => watch(stream, allKeys({ startRevision: start })))
      finish()
      expect(added.map(({ events }) => events)).toEqual(starts.map((start) => eventsOf(start, 7)))
      expect(received.events).toEqual(eventsOf(first, 7))
    })

    test('a compaction cancels a watcher between two revisions', async () => {
      const { machine, received, finish } = await delivering(allKeys({ startRevision }))
      const before = [...received.events]
      writeUpTo(6, machine)
      applyCompact(machine, 6)
      finish()
      expect(received).toMatchObject({ compacted: 6, events: before })
      expect(before).toEqual(eventsOf(first, received.batches.at(-1)?.revision ?? first - 1))
    })

    test('a compaction of the pending revision removes all of its previous values', async () => {
      const request = allKeys({ startRevision, prevKv: true })
      const { machine, received, finish } = await delivering(request)
      const pending = first + received.batches.length
      const before = received.events.length
      applyCompact(machine, pending)
      finish()
      expect(received.events.slice(before)).toEqual([
        ...eventsOf(pending, pending),
        ...eventsOf(pending + 1, 7).map((event) => `${event} (was ${parseInt(event) - 1})`),
      ])
    })
  })

  test('a progress notification follows all earlier events, and is sent once', async () => {
    const { stream, received, finish } = await delivering()
    const reported: unknown[] = []
    stream.requestBookmark!((revision) => reported.push([revision, [...received.events]]))
    finish()
    expect(reported).toEqual([[5, eventsOf(3, 5)]])
  })

  test('a stream without watchers receives no progress notification', async () => {
    const { machine, turns, finish } = await delivering()
    const { stream } = opened(machine, turns)
    const reported: number[] = []
    stream.requestBookmark!((revision) => reported.push(revision))
    watch(stream, allKeys())
    finish()
    expect(reported).toEqual([])
  })

  test('a compacted snapshot cancels only the watchers that need the missing revisions', async () => {
    const { machine, stream, received, finish } = await delivering()
    const before = [...received.events]
    const [current, future] = [6, 7].map((at) => watch(stream, allKeys({ startRevision: at })))
    const leader = writeUpTo(6)
    applyCompact(leader, 6)
    await machine.restore(leader.snapshot())
    finish()
    expect(received).toMatchObject({ compacted: 6, events: before })
    expect([current!.events, future!.events]).toEqual([eventsOf(6, 7), eventsOf(7, 7)])
  })
})

test('a watcher that is added after a snapshot was restored starts at the next revision', async () => {
  for (const revision of [2, 5]) {
    const machine = writeUpTo(3)
    await machine.restore(writeUpTo(revision).snapshot())
    const { stream, turns } = opened(machine)
    const { events } = watch(stream, allKeys())
    expect([stream.bookmark, turns.waiting]).toEqual([revision, 0])
    writeUpTo(6, machine)
    expect(events).toEqual(eventsOf(revision + 1, 6))
  }
})

test("a snapshot's revisions are delivered one by one, so that a pause loses none", async () => {
  const machine = kvStateMachine()
  const { stream, turns } = opened(machine)
  const pausing = watch(stream, allKeys(), () => stream.pause())
  const other = watch(stream, allKeys())
  await machine.restore(writeUpTo(4).snapshot())
  turns.takeAll()
  expect([pausing.events, other.events]).toEqual([eventsOf(2, 2), []])
  pausing.watcher.cancel()
  stream.resume()
  turns.takeAll()
  expect(other.events).toEqual(eventsOf(2, 4))
})

test('a revision is delivered as soon as its last change is read', async () => {
  const machine = kvStateMachine({ replayPerTurn: 3 })
  const { stream, turns } = opened(machine)
  const { events } = watch(stream, allKeys())
  await machine.restore(writeUpTo(4).snapshot())
  turns.take()
  expect(events).toEqual(eventsOf(2, 2))
})

test('the work per event-loop iteration does not grow with the number of watchers', async () => {
  const machine = kvStateMachine({ replayPerTurn: 12 })
  const { stream, turns } = opened(machine)
  const all = Array.from({ length: 12 }, () => watch(stream, allKeys()))
  await machine.restore(writeUpTo(5).snapshot())
  turns.take()
  for (const { events } of all) expect(events).toEqual(eventsOf(2, 2))
})

test('history replay delivers no revision that a restored snapshot lacks', async () => {
  const machine = writeUpTo(4, kvStateMachine({ replayPerTurn: 4 }))
  const { stream, turns } = opened(machine)
  const { events } = watch(stream, allKeys({ startRevision: 2 }))
  turns.take()
  await machine.restore(writeUpTo(2).snapshot())
  for (let count = 0; count < 10; count++) turns.take()
  expect([events, stream.bookmark]).toEqual([eventsOf(2, 2), 2])
})

test('a watcher that a callback adds receives the current revision once', () => {
  const machine = writeUpTo(2)
  const { stream, turns } = opened(machine)
  let added: readonly string[] = []
  const first = watch(stream, allKeys(), ({ revision }) => {
    first.watcher.cancel()
    added = watch(stream, allKeys({ startRevision: revision })).events
  })
  writeUpTo(4, machine)
  turns.takeAll()
  expect([first.events, added]).toEqual([eventsOf(3, 3), eventsOf(3, 4)])
})

test('the counts include open streams, their watchers and unsynced watchers', () => {
  const machine = writeUpTo(2)
  const { stream, turns } = opened(machine)
  const other = opened(machine, turns).stream
  for (const startRevision of [0, 1, 2])
    for (const each of [stream, other]) watch(each, allKeys({ startRevision }))
  expect(machine.watchCounts()).toEqual({ streams: 2, watchers: 6, behind: 4 })
  other.close!()
  turns.takeAll()
  applyPut(machine, 'a')
  expect(machine.watchCounts()).toEqual({ streams: 1, watchers: 3, behind: 0 })
})
