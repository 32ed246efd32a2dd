/** Long calls must yield to the event loop, so that an embedded member can keep running. */
import { startServer } from '@coracle/etcd-api'
import { expect, test, vi } from 'vitest'
import { database, table, type QueryTables } from '../src/index.ts'
import { range } from './support/server.ts'

const TABLES = { rows: table({ indexes: { byGroup: { on: ['group'] } } }) }
const ROWS = 3_000

test.for<[string, (tables: QueryTables<typeof TABLES>) => Promise<unknown[]>]>([
  ['a list', ({ rows }) => rows.list()],
  ['a reverse list', ({ rows }) => rows.list({ reverse: true, limit: ROWS })],
  ['an index scan', ({ rows }) => rows.byGroup.list()],
  [
    'a batch of concurrent gets',
    ({ rows }) => Promise.all(range(ROWS).map((at) => rows.get(`r${at}`))),
  ],
])('%s yields to the event loop while parsing rows', async ([, query]) => {
  // The fake clock advances only when rows are parsed, which makes the test deterministic.
  let [parsed, inTurn, most] = [0, 0, 0]
  const { parse } = JSON
  const environment = {
    now: () => parsed * 0.05,
    random: Math.random,
    schedule: (turn: () => void) => setImmediate(() => ((inTurn = 0), turn())),
    every(intervalMs: number, beat: () => void) {
      const timer = setInterval(beat, intervalMs)
      return () => clearInterval(timer)
    },
  }
  await using server = await startServer({ environment, limits: { maxTxnOps: 3 * ROWS } })
  await using db = database(server.client, {
    prefix: 'db/',
    tables: TABLES,
    limits: { maxTxnOps: 3 * ROWS },
  })
  await db.transaction(({ rows }) => range(ROWS).forEach((at) => rows.put(`r${at}`, { group: 1 })))
  using _ = vi.spyOn(JSON, 'parse').mockImplementation((text) => {
    parsed++
    most = Math.max(most, ++inTurn)
    return parse(text)
  })
  expect(await db.read(query)).toHaveLength(ROWS)
  expect(most).toBeLessThan(ROWS / 10)
})
