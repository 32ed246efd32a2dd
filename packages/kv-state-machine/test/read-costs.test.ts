import { beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { Page } from '../src/engine/index/page.ts'
import type { CooperativeKvStateMachine, DurableKvStateMachine } from '../src/index.ts'
import {
  applyTo,
  fetched,
  loop,
  metaAt,
  open,
  rounds,
  signal,
  SlowFiles,
  until,
} from './on-disk.ts'
import { applyPut, compare, del, op, put, range, txn } from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

const KEYS = 6_000
const HISTORY_BYTES = KEYS * 230

describe('read amplification', () => {
  const files = new SlowFiles()
  let machine: DurableKvStateMachine
  let cooperative: CooperativeKvStateMachine

  beforeAll(async () => {
    machine = await open(files, {
      eventLoop: loop,
      deferValues: true,
      segmentBytes: 16_000,
      fileBytes: 200_000,
    })
    cooperative = machine.cooperative(loop)
    for (let at = 0; at < KEYS; at++) applyPut(machine, `k${1_000 + at}`, 'v'.repeat(200))
    await machine.persist(metaAt(1), { signal })
  })
  beforeEach(() => {
    files.reads = 0
    files.readBytes = 0
  })

  test.each([
    { keysOnly: true },
    { keysOnly: true, revision: 3_000 },
    { keysOnly: true, minCreateRevision: 9, sortTarget: 'version', sortOrder: 'descend' },
    { countOnly: true, revision: 3_000 },
  ] as const)('a range request with options %o needs no disk reads', async (options) => {
    expect(await fetched(await cooperative.range(range('k', 'l', options)))).toHaveProperty('count')
    expect(files.reads).toBe(0)
  })

  test('finding the most recently created key reads only one record', async () => {
    const newest = { sortTarget: 'create', sortOrder: 'descend', limit: 1 } as const
    expect(await cooperative.range(range('k', 'k6', newest))).toMatchObject({
      kvs: [{ createRevision: 5_001 }],
    })
    expect(files.readBytes).toBeLessThan(230)
  })

  test('a full scan reads each record once, and combines reads of adjacent records', async () => {
    expect(await fetched(await cooperative.range(range('k', 'l')))).toHaveProperty(
      'kvs.length',
      KEYS,
    )
    expect(files.reads).toBeLessThan(40)
    expect(files.readBytes).toBeLessThan(HISTORY_BYTES)
  })

  test('a read at a past revision counts the matching keys without a full scan', async () => {
    const visits = vi.spyOn(Page.prototype, 'ref')
    const page = await cooperative.range(range('k', 'l', { limit: 10, revision: KEYS - 9 }))
    expect(visits.mock.calls.length).toBeLessThan(KEYS / 5)
    visits.mockRestore()
    expect(page).toMatchObject({ count: KEYS - 10 })
  })

  test.each([0, KEYS - 9])(
    'a descending read with a limit avoids a full scan (revision: %i)',
    async (revision) => {
      const visits = vi.spyOn(Page.prototype, 'ref')
      const page = await cooperative.range(
        range('k', 'l', { limit: 10, sortOrder: 'descend', revision }),
      )
      expect(visits.mock.calls.length).toBeLessThan(KEYS / 5)
      visits.mockRestore()
      expect(page).toMatchObject({ more: true, count: revision === 0 ? KEYS : KEYS - 10 })
    },
  )

  test('a keys-only read does not decode every index entry up front', async () => {
    const visits = vi.spyOn(Page.prototype, 'ref')
    const list = await cooperative.range(range('k', 'l', { keysOnly: true }))
    expect(visits.mock.calls.length).toBeLessThan(KEYS / 10)
    visits.mockRestore()
    expect(list).toHaveProperty('kvs.length', KEYS)
  })

  test('replaying history for a small key range does not read other keys from disk', async () => {
    using stream = machine.watchStream(loop)
    const { events } = watch(stream, watchRequest('k300', 'k301', { startRevision: 1 }))
    await until(() => stream.bookmark !== null)
    expect(events).toHaveLength(10)
    expect(files.readBytes).toBeLessThan(10 * 230)
  })

  test('watchers that are catching up share disk reads', async () => {
    using stream = machine.watchStream(loop)
    const counts = Array.from({ length: 30 }, () => 0)
    for (const at of counts.keys())
      stream.watch(watchRequest('k', 'l', { startRevision: 2 + 150 * at }), {
        events: ({ events }) => void (counts[at]! += events.length),
        compacted() {},
      })
    await until(() => stream.bookmark !== null)
    expect(counts).toEqual(counts.map((_, at) => KEYS - 150 * at))
    expect(files.readBytes).toBeLessThan(3 * HISTORY_BYTES)
  })

  test('lazily loaded results cause no disk reads until they are fetched', async () => {
    const request = txn({
      compare: [compare('k', 'greater', { type: 'version', value: 0 }, 'l')],
      success: [
        op.range('k', 'l'),
        op.put('k1000', '', { prevKv: true }),
        op.del('k2', 'k3', { prevKv: true }),
      ],
    })
    const result = await applyTo(cooperative, { type: 'txn', request })
    expect(files.reads).toBe(0)
    expect(await fetched(result)).toHaveProperty('results.2.prevKvs.length', 1_000)
  })

  test("writes are not blocked while a watcher's prevKv is read from disk", async () => {
    using stream = machine.watchStream(loop)
    const { events } = watch(stream, watchRequest('k', 'l', { prevKv: true }))
    let answer = (): void => {}
    const stalled = new Promise<void>((resolve) => (answer = resolve))
    files.delay = () => stalled
    await applyTo(cooperative, { type: 'delete-range', request: del('k3', 'k6') })
    await applyTo(cooperative, { type: 'put', request: put('k') })
    await rounds(100)
    expect([events, stream.bookmark]).toEqual([[], null])
    answer()
    await until(() => stream.bookmark !== null)
    expect(events.filter((event) => event.includes('(was v'))).toHaveLength(3_000)
  })
})
