/** Tests watch events that are delayed by a slow disk read for prevKv. */
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, test, vi } from 'vitest'
import { applyTo, loop, metaAt, open, rounds, signal, SlowFiles, until } from './on-disk.ts'
import type { KvCommand } from '../src/index.ts'
import { applyPut, op, put, txn } from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

/**
 * Creates a watched store with keys k0 to k39 at revision 41. The test controls when disk reads
 * complete.
 */
async function watched() {
  const files = new SlowFiles()
  const machine = await open(files, { eventLoop: loop })
  for (let at = 0; at < 40; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
  await machine.persist(metaAt(1), { signal })
  const reads: ((failure?: Promise<never>) => void)[] = []
  files.delay = () => new Promise((resolve) => reads.push(resolve))
  const cooperative = machine.cooperative(loop)
  const stream = machine.watchStream(loop)
  const seen: string[] = []
  watch(stream, watchRequest('k', 'l', { prevKv: true }), ({ revision }) => {
    seen.push(`events ${revision}`)
  })
  return {
    machine,
    stream,
    seen,
    change: (key: string) => applyTo(cooperative, { type: 'put', request: put(key) }),
    run: (command: KvCommand) => applyTo(cooperative, command),
    ask: () => stream.requestBookmark!((revision) => seen.push(`bookmark ${revision}`)),
    /** Completes all reads, including later ones, and waits for the watchers to catch up. */
    completeAll: async () => {
      files.delay = () => rounds(3)
      for (const complete of reads.splice(0)) complete()
      await rounds(1_000)
    },
    failRead: async () => {
      using warnings = captureWarnings(/disk fault/)
      await until(() => reads.length > 0)
      reads.shift()!(Promise.reject(new Error('EIO')))
      await rounds(100)
      expect(warnings.messages).toEqual([expect.stringContaining('EIO')])
    },
    completeRead: async () => {
      await until(() => reads.length > 0)
      reads.shift()!()
      await rounds(100)
    },
  }
}

test('a progress notification waits only for events that occurred before it was requested', async () => {
  const { seen, change, ask, completeRead } = await watched()
  for (const key of ['k0', 'k1']) {
    await change(key)
    ask()
  }
  expect(seen).toEqual([])
  await completeRead()
  expect(seen.splice(0)).toEqual(['events 42', 'bookmark 42'])
  await completeRead()
  await change('k40')
  expect(seen).toEqual(['events 43', 'bookmark 43', 'events 44'])
})

test('a progress notification never reports a revision from before a watcher was created', async () => {
  const { stream, seen, change, ask, completeRead } = await watched()
  await change('k0')
  ask()
  await change('k1')
  watch(stream, watchRequest('other'))
  await completeRead()
  await completeRead()
  expect(seen).toEqual(['events 42', 'events 43', 'bookmark 43'])
})

test.each(['pause', 'close'] as const)(
  'stream.%s() cancels a pending progress notification',
  async (end) => {
    const { stream, change, completeRead } = await watched()
    const listener = vi.fn()
    await change('k0')
    stream.requestBookmark!(listener)
    stream[end]!()
    await completeRead()
    expect(listener).not.toHaveBeenCalled()
  },
)

const OLD = 'v'.repeat(60)

test('a watcher that is added during a disk read receives its previous values', async () => {
  const { machine, run, completeAll } = await watched()
  applyPut(machine, 'other', 'old')
  await run({ type: 'txn', request: txn({ success: [op.put('k0'), op.put('other')] }) })
  const request = watchRequest('other', '', { startRevision: 43, prevKv: true })
  const { events } = watch(machine.watchStream(loop), request)
  await completeAll()
  expect(events).toEqual(['43 other= (was old)'])
})

test.each([{ prevKv: true }, { startRevision: 42 }])(
  'a new watcher with %j does not restart a disk read',
  async (options) => {
    const { stream, seen, change, completeRead } = await watched()
    await change('k0')
    watch(stream, watchRequest('other', '', options))
    await completeRead()
    expect(seen).toEqual(['events 42'])
  },
)

test('a watcher that replaces the last watcher during a disk read receives only later events', async () => {
  const { machine, stream, seen, change, completeAll } = await watched()
  await change('k0')
  await change('k1')
  stream.close!()
  const { events } = watch(machine.watchStream(loop), watchRequest('k', 'l'))
  await change('k2')
  await completeAll()
  expect([seen, events]).toEqual([[], ['44 k2=']])
})

test('a compaction waits for delayed events, which are delivered once', async () => {
  const { machine, stream, change, run, completeAll } = await watched()
  const { events } = watch(stream, watchRequest('k', 'l', { prevKv: true }))
  for (const key of ['k0', 'k1']) await change(key)
  const compaction = run({ type: 'compact', request: { revision: 43 } })
  await rounds(100)
  expect(machine.compactRevision).toBe(-1)
  await completeAll()
  await compaction
  expect(events).toEqual([`42 k0= (was ${OLD})`, `43 k1= (was ${OLD})`])
})

test('delayed events survive a compaction of earlier revisions', async () => {
  const { stream, change, run, completeAll } = await watched()
  const { events } = watch(stream, watchRequest('k', 'l', { prevKv: true }))
  await change('k0')
  await run({ type: 'compact', request: { revision: 41 } })
  await completeAll()
  expect(events).toEqual([`42 k0= (was ${OLD})`])
})

test.each(['', 'x'])(
  'history replay does not overtake delayed events (range end: "%s")',
  async (rangeEnd) => {
    const { stream, change, completeAll } = await watched()
    for (const key of ['w', 'k0', 'w']) await change(key)
    const { events, batches } = watch(stream, watchRequest('w', rangeEnd, { startRevision: 42 }))
    await rounds(100)
    expect(events).toEqual(['42 w='])
    await completeAll()
    expect(events).toEqual(['42 w=', '44 w='])
    expect(batches.map(({ revision }) => revision)).toEqual([42, 44])
  },
)

test('history replay does not overtake the first delayed event of the same key', async () => {
  const { stream, run, change, completeAll } = await watched()
  await change('w')
  await run({ type: 'txn', request: txn({ success: [op.put('w'), op.put('k0')] }) })
  const { events } = watch(stream, watchRequest('w', '', { startRevision: 42 }))
  await rounds(100)
  await completeAll()
  expect(events).toEqual(['42 w=', '43 w='])
})

test('a progress request is ignored if a watcher starts at a future revision', async () => {
  const { stream, seen, change, ask, completeAll } = await watched()
  watch(stream, watchRequest('other', '', { startRevision: 43 }))
  await change('k0')
  ask()
  await completeAll()
  await change('k40')
  expect(seen).toEqual(['events 42', 'events 43'])
})

test('a failed read of a previous value neither loses nor duplicates events', async () => {
  const { stream, machine, change, failRead, completeAll } = await watched()
  const slow = machine.watchStream(loop)
  const [live, paused] = [stream, slow].map((each) => watch(each, watchRequest('w')))
  const future = watch(stream, watchRequest('w', '', { startRevision: 47 }))
  const delayed = watch(stream, watchRequest('k0', '', { prevKv: true }))
  slow.pause()
  for (const key of ['w', 'w', 'k0', 'w']) await change(key)
  await failRead()
  expect(future.watcher.behindFrom).toBeNull()
  slow.resume()
  await completeAll()
  for (const key of ['w', 'w']) await change(key)
  const all = ['42 w=', '43 w=', '45 w=', '46 w=', '47 w=']
  expect([live!.events, paused!.events, future.events]).toEqual([all, all, ['47 w=']])
  expect(delayed.events).toEqual([`44 k0= (was ${OLD})`])
})

test('only watchers that request previous values can delay events', async () => {
  const { machine, stream, change } = await watched()
  stream.close!()
  const other = machine.watchStream(loop)
  watch(other, watchRequest('w', '', { prevKv: true }))
  const { events } = watch(other, watchRequest('k', 'l'))
  await change('k0')
  expect(events).toEqual(['42 k0='])
})

test('the only watcher does not wait for the delayed events of a closed stream', async () => {
  const { machine, stream, change } = await watched()
  await change('k0')
  stream.close!()
  expect(watch(machine.watchStream(loop), watchRequest('w')).watcher.bookmark).toBe(42)
})

describe('history replay that waits for the disk', () => {
  async function replaying() {
    const fixture = await watched()
    const stream = fixture.machine.watchStream(loop)
    const received = watch(stream, watchRequest('k0', '', { startRevision: 2 }))
    await rounds(100)
    expect(received.events).toEqual([])
    return { ...fixture, stream, received }
  }

  test('also delivers the revisions that are written in the meantime', async () => {
    const { received, change, completeAll } = await replaying()
    await change('k0')
    await completeAll()
    await change('k0')
    expect(received.events).toEqual([`2 k0=${OLD}`, '42 k0=', '43 k0='])
  })

  test('is cancelled by a compaction', async () => {
    const { received, run, completeAll } = await replaying()
    await run({ type: 'compact', request: { revision: 10 } })
    await completeAll()
    expect(received).toMatchObject({ compacted: 10, events: [] })
  })

  test('is retried if its read fails after a compaction', async () => {
    const { received, run, failRead, completeAll } = await replaying()
    await run({ type: 'compact', request: { revision: 2 } })
    await failRead()
    await completeAll()
    expect(received.events).toEqual([`2 k0=${OLD}`])
  })

  test('delivers nothing until a paused stream is resumed', async () => {
    const { stream, received, completeAll } = await replaying()
    stream.pause()
    await completeAll()
    expect(received.events).toEqual([])
    stream.resume()
    await completeAll()
    expect(received.events).toEqual([`2 k0=${OLD}`])
  })
})

test('large previous values split the history into batches without losing events', async () => {
  await using machine = await open(new SlowFiles(), { eventLoop: loop, replayBatchBytes: 500 })
  for (const value of ['v'.repeat(600), '']) for (const key of 'abc') applyPut(machine, key, value)
  const stream = machine.watchStream(loop)
  const { batches } = watch(stream, watchRequest('a', 'd', { startRevision: 5, prevKv: true }))
  await until(() => stream.bookmark !== null)
  const sizes = batches.map(({ events }) => events.map(({ prevKv }) => prevKv?.value.length))
  expect(sizes).toEqual([[600], [600], [600]])
})
