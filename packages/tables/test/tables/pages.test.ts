import { expect, expectTypeOf, test } from 'vitest'
import { type Entry, type Page, table, typed } from '../../src/index.ts'
import { range, useServer } from '../support/server.ts'

const server = useServer()
const TABLES = {
  tickets: table({
    key: typed<[string, number]>(),
    schema: typed<{ tenant: string; status: 'open' | 'closed' }>(),
    indexes: { byStatus: { on: ['tenant', 'status'] } },
  }),
}

/** Creates 30 tickets each for tenants `a` and `b`. Every third ticket is closed. */
async function openFilled() {
  const db = server.open(TABLES)
  for (const tenant of ['a', 'b'])
    await db.transaction(({ tickets }) => {
      for (const id of range(30))
        tickets.put([tenant, id], { tenant, status: id % 3 ? 'open' : 'closed' })
    })
  return db
}

async function readAll(read: (cursor?: string) => Promise<Page>): Promise<Entry[][]> {
  const pages: Entry[][] = []
  let cursor: string | undefined
  do {
    const { rows, next } = await read(cursor)
    pages.push(rows)
    cursor = next
    expect(cursor ?? 'last').toMatch(/^[\w-]+$/)
  } while (cursor !== undefined)
  return pages
}

test('count respects prefixes, bounds and uncommitted writes', async () => {
  const db = await openFilled()
  const counts = await db.transaction(async ({ tickets }) => {
    const count = () =>
      Promise.all([
        tickets.count(),
        tickets.count({ prefix: ['a'], from: 10, to: 20 }),
        tickets.byStatus.count(['a', 'open']),
        tickets.byStatus.count('a', { to: 'open' }),
        tickets.count({ prefix: ['a'], from: 20, to: 10 }),
      ])
    const before = await count()
    tickets.put(['a', 10], { tenant: 'a', status: 'closed' })
    tickets.put(['a', 10.5], { tenant: 'a', status: 'closed' })
    for (const id of [11, 13, 99]) tickets.delete(['a', id])
    return [before, await count()]
  })
  expect(counts).toEqual([
    [60, 10, 20, 10, 0],
    [59, 9, 17, 12, 0],
  ])
})

test.each([
  ['a put', 30, 31],
  ['a deletion', 0, 29],
])('count() conflicts with %s in the counted range', async (_, id, expected) => {
  const [db, other] = [await openFilled(), server.open(TABLES)]
  let overtaking: Promise<void> | undefined
  const overtake = () =>
    other.transaction(({ tickets }) =>
      id === 0
        ? tickets.delete(['a', id])
        : tickets.put(['a', id], { tenant: 'a', status: 'open' }),
    )
  const count = await db.transaction(async ({ tickets }) => {
    const seen = await tickets.count({ prefix: ['a'] })
    await (overtaking ??= overtake())
    tickets.delete(['b', 0])
    return seen
  })
  expect(count).toBe(expected)
})

test.each([false, true])(
  'pagination returns the same rows as list (reverse: %s)',
  async (reverse) => {
    const db = await openFilled()
    const byKey = await readAll((cursor) =>
      db.read(({ tickets }) => tickets.page({ prefix: ['a'], from: 2, limit: 8, reverse, cursor })),
    )
    const byStatus = await readAll((cursor) =>
      db.read(({ tickets }) =>
        tickets.byStatus.page(['a', 'open'], { limit: 10, reverse, cursor }),
      ),
    )
    expect([byKey, byStatus].map((pages) => pages.map(({ length }) => length))).toEqual([
      [8, 8, 8, 4],
      [10, 10],
    ])
    await db.read(async ({ tickets }) => {
      expect(byKey.flat()).toEqual(await tickets.list({ prefix: ['a'], from: 2, reverse }))
      expect(byStatus.flat()).toEqual(await tickets.byStatus.list(['a', 'open'], { reverse }))
    })
  },
)

test('rejects a malformed cursor or a cursor from another range or index', async () => {
  const db = await openFilled()
  await db.read(async ({ tickets }) => {
    const { next = '' } = await tickets.page({ prefix: ['a'], limit: 5 })
    const ofIndex = (await tickets.byStatus.page('a', { limit: 1 })).next
    for (const cursor of ['', '%', next.slice(0, -1), `${next}=`, ofIndex, 7, [next]])
      await expect(tickets.page({ prefix: ['a'], cursor: cursor as string })).rejects.toThrow(
        /^cursor must be/,
      )
    await expect(tickets.page({ prefix: ['b'], cursor: next })).rejects.toThrow(TypeError)
    await expect(tickets.page({ limit: 0 })).rejects.toThrow(RangeError)
    const { rows } = await tickets.page({ prefix: ['a'], from: 28, cursor: next })
    expect(rows.map(({ key }) => key[1])).toEqual([28, 29])
    expect((await tickets.page({ cursor: null })).rows).toHaveLength(60)
    // @ts-expect-error No ticket has this status.
    expect(await tickets.byStatus.count(['a', 'opne'])).toBe(0)
    await expect(tickets.byStatus.count(undefined)).rejects.toThrow(TypeError)
  })
})

test('an index can be named "count" or "page"', async () => {
  const indexes = { count: { on: ['size'] }, page: { on: ['size'] } } as const
  const db = server.open({ books: table({ schema: typed<{ size: number }>(), indexes }) })
  await db.transaction(async ({ books }) => {
    books.put('a', { size: 1 })
    expectTypeOf(books.count).not.toBeFunction()
    expect([await books.count.count(1), await books.page.list(1)]).toMatchObject([
      1,
      [{ key: 'a' }],
    ])
  })
  expect(await db.each('books', {}, () => {})).toBe(1)
})
