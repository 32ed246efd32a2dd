/**
 * Tests that `list()` returns the same results through the in-process fast path and through RPCs.
 */
import { seededRandom } from '@coracle/raft-core/internal'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Attempt } from '../../src/commit/attempt.ts'
import { encodeKey } from '../../src/format/keys.ts'
import { type Key, type QueryTables, table, typed } from '../../src/index.ts'
import { range, useServer } from '../support/server.ts'

interface Row {
  owner: string | number
  code: string
  tags: string[]
  address: { city: string }
  until: number | null
}

const schema = typed<Row>()
const indexes = {
  byOwner: { on: ['owner'] },
  byBoth: { on: ['owner', 'code'] },
  byCode: { on: ['code'], unique: true },
  byTag: { on: [{ path: ['tags'], each: true }] },
  byCity: { on: [{ path: ['address', 'city'], lowerCase: true }] },
} as const
/**
 * This definition omits `expiresAt`, so expired rows are not deleted. Reads still hide them,
 * because the catalog has the expiry index.
 */
const tables = { rows: table({ key: typed<Key>(), schema, indexes }) }
const WORDS = ['', 'a', 'A', 'a b', '%', '#1', '\0', 'é', 'É', '日本', '\ufeff', '\uffff', '😀']
const SCALARS = [...WORDS, 0, -1.5, 42]
const ROW: Row = { owner: 1, code: 'a', tags: [], address: { city: '' }, until: null }
const server = useServer()

test.for([1, 2])(
  'list() returns the same rows through the in-process fast path and through RPCs (seed: %i)',
  async (seed) => {
    const below = seededRandom(seed)
    const pick = <Item>(items: readonly Item[]): Item => items[below(items.length)]!
    const randomKey = (): Key => (below(8) === 0 ? pick(SCALARS) : [pick(SCALARS), below(40)])
    let codes = 0
    const randomRow = (): Row => ({
      owner: pick(SCALARS),
      code: `${pick(WORDS)}.${codes++}`,
      tags: range(below(4)).map(() => pick(WORDS)),
      address: { city: pick(WORDS) },
      until: pick([null, null, Date.UTC(2000, 0), Date.UTC(9000, 0)]),
    })
    const expiring = server.open({ rows: table({ schema, indexes, expiresAt: 'until' }) })
    await expiring.ready()
    await expiring.close()
    const direct = server.open(tables)
    const general = server.open(tables, { txn: (txn, options) => server.etcd.txn(txn, options) })
    const put = (key: Key, row: Row) => direct.transaction(({ rows }) => rows.put(key, row))
    await Promise.all(range(450).map(() => put(randomKey(), randomRow())))
    const scans = vi.spyOn(Attempt.prototype, 'scan')
    onTestFinished(() => scans.mockRestore())

    for (const _ of range(60)) {
      // Bypass the tables API to create stale index entries.
      const stored = `db/rows/${encodeKey(randomKey())}`
      await pick<() => Promise<unknown>>([
        () => put(randomKey(), randomRow()),
        () => server.etcd.put(stored, JSON.stringify(randomRow())),
        () => server.etcd.delete(stored),
      ])()
      const name = pick([null, 'byOwner', 'byBoth', 'byCode', 'byTag', 'byCity'] as const)
      const values = (name === 'byCode' || below(2) ? [] : [pick(SCALARS)]) as []
      const options = {
        reverse: below(2) === 0,
        ...(below(3) > 0 && { limit: pick([1, 3, 20, 250, 251]) }),
        ...(values.length === 0 && below(3) === 0 && { from: pick(WORDS) }),
        ...(values.length === 0 && below(3) === 0 && { to: pick(WORDS) }),
      }
      const query = async ({ rows }: QueryTables<typeof tables>) => {
        const index = name && (rows[name] as typeof rows.byOwner)
        const page = (cursor?: string) =>
          index ? index.page(values, { ...options, cursor }) : rows.page({ ...options, cursor })
        const listed = await (index ? index.list(values, options) : rows.list(options))
        const first = await page()
        return [listed, first, await page(first.next)]
      }
      // Both paths must also reject the same bounds, if the keys have mixed types.
      const expected = await general.read(query).catch(String)
      scans.mockClear()
      expect(JSON.stringify(await direct.read(query).catch(String))).toBe(JSON.stringify(expected))
      expect(scans).not.toHaveBeenCalled()
    }
  },
)

test('the list() fast path reads a consistent snapshot and returns fresh row objects', async () => {
  const db = server.open(tables)
  await db.transaction(({ rows }) => rows.put('a', ROW))
  const again = await db.read(async ({ rows }) => {
    const [first] = await rows.byOwner.list(1)
    first!.value.tags.push('modified')
    await db.transaction((tx) => tx.rows.put('a', { ...ROW, owner: 2 }), { nested: false })
    return await rows.byOwner.list(1)
  })
  expect(again).toEqual([{ key: 'a', value: ROW }])
})

test("list() in a nested query sees the parent transaction's uncommitted writes", async () => {
  const db = server.open(tables)
  const listed = await db.transaction((within) => {
    within.rows.put('a', ROW)
    return db.read(({ rows }) => rows.byOwner.list(1), { within })
  })
  expect(listed).toHaveLength(1)
})
