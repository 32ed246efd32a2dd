import { METHODS } from '@coracle/etcd-protocol'
import { assert, expect, test } from 'vitest'
import type { Call } from '../../../src/services/call/call.ts'
import type { Rpc } from '../../../src/services/context/method.ts'
import { Activity } from '../../../src/services/inspection/activity.ts'
import { LoadTable, toCountedPrefix } from '../../../src/services/inspection/load-table.ts'
import { stagedTime } from '../../support/staged-time.ts'

function recording() {
  let draws = 0
  // A deterministic replacement for random numbers. Multiples of the golden ratio, modulo 1, are
  // evenly distributed.
  const time = { ...stagedTime(), random: () => (++draws * 0.618_033_988_7) % 1 }
  const activity = new Activity(time, ({ peer }) => peer!)
  const schema = METHODS.find(({ method }) => method === 'Put')!
  const put = (key: string, execute = (): object => ({})) => {
    const rpc = activity.record({ kind: 'unary', schema, call: execute }) as Extract<
      Rpc,
      { kind: 'unary' }
    >
    return rpc.call({ key: Buffer.from(key), value: new Uint8Array(0) }, { peer: 'host' } as Call)
  }
  return { time, activity, put }
}

test('reports counts, failures, percentiles and the slowest request per interval', async () => {
  const { time, activity, put } = recording()
  for (const ms of [2, 2, 2, 300]) await put(`k${ms}`, async () => time.advance(ms))
  await expect(put('k', () => Promise.reject(new Error('refused')))).rejects.toThrow('refused')
  time.advance(5_000)
  const { intervals, slow_requests } = activity.report()
  expect(intervals).toMatchObject([{ reads: { count: 0 }, writes: { count: 5 }, failures: 1 }])
  expect(Number(intervals[0]!.writes!.median_micros) / 2_000).toBeCloseTo(1, 1)
  expect(Number(intervals[0]!.writes!.p99_micros) / 300_000).toBeCloseTo(1, 1)
  expect(slow_requests[0]).toEqual({
    client: 'host',
    method: 'Put',
    key: Buffer.from('k300'),
    micros: 300_000,
    age_ms: 5_000,
  })
})

test('statistics include in-process clients, but not the web console', async () => {
  const activity = new Activity({ ...stagedTime(), random: () => 0 }, ({ peer }) => peer ?? 'own')
  const schema = METHODS.find(({ method }) => method === 'Txn')!
  const rpc = activity.record({ kind: 'unary', schema, call: () => ({}) })
  assert(rpc.kind === 'unary')
  const toPut = (key: string, lease: number) => ({
    request_put: { key: Buffer.from(key), value: new Uint8Array(0), lease },
  })
  const request = { success: [toPut('db/.sessions/1', 7), toPut('db/users/ada', 0)], failure: [] }
  for (const [peer, mark] of [[], [undefined, '1'], ['host', '1']])
    await rpc.call(request, { peer, metadata: () => mark } as unknown as Call)
  expect(activity.report().loads).toMatchObject([
    { client: 'own', prefix: Buffer.from('db/users/'), writes: 1 },
    { client: 'host', prefix: Buffer.from('db/users/'), writes: 1 },
  ])
})

test('statistics are discarded after their retention period', async () => {
  const { time, activity, put } = recording()
  for (let i = 0; i < 40_000; i++) await put(i % 4 === 0 ? `/a/${i}` : `/b/${i}`)
  expect(activity.report().loads.map(({ writes }) => Math.round(Number(writes) / 5_000))).toEqual([
    2, 6,
  ])
  time.advance(5_000)
  expect(activity.report().intervals).toMatchObject([{ writes: { count: 40_000 } }])
  for (let i = 0; i < 800; i++) time.advance(5_000)
  expect(activity.report()).toMatchObject({
    loads: [],
    slow_requests: [],
    intervals: { length: 720 },
  })
})

test.each([
  [
    'prefixes',
    (i: number) => ({ client: 'c', prefix: `/users/${i}/` }),
    { client: 'c', prefix: '/users/' },
  ],
  ['clients', (i: number) => ({ client: `c${i}`, prefix: '/a/' }), { client: '' }],
])('the load table stays bounded with many distinct %s', (_, nameOf, sum) => {
  const table = new LoadTable()
  const busy = { client: 'busy', prefix: '/x/y/', reads: 0, writes: 100, writtenBytes: 0 }
  table.add(busy)
  for (let i = 0; i < 10_000; i++) table.add({ ...nameOf(i), reads: 1, writes: 0, writtenBytes: 0 })
  expect(table.rows.length).toBeLessThanOrEqual(512)
  expect(table.rows.reduce((all, { reads }) => all + reads, 0)).toBe(10_000)
  expect(table.rows.find(({ reads }) => reads > 9_000)).toMatchObject(sum)
  expect(table.rows).toContainEqual(busy)
})

test('groups keys by their first three path segments', () => {
  expect(['/a/b/c/d/e', 'a/b', '/a', 'a'].map(toCountedPrefix)).toEqual([
    '/a/b/c/',
    'a/',
    '/a',
    'a',
  ])
})
