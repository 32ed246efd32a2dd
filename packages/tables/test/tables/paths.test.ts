import { expect, test } from 'vitest'
import { type Entry, table, typed } from '../../src/index.ts'
import { range, toCode, useServer } from '../support/server.ts'

interface Ticket {
  readonly requester?: { readonly mail: string } | null
  readonly tags?: readonly string[]
  readonly lines?: readonly { readonly part: number }[]
}

const server = useServer()
const schema = typed<Ticket>()
const TABLES = {
  tickets: table({
    schema,
    indexes: {
      byMail: { on: [{ path: ['requester', 'mail'], lowerCase: true }], unique: true },
      byTag: { on: [{ path: ['tags'], each: true, lowerCase: true }] },
      byPart: { on: [{ path: ['lines', 'part'], each: true }], unique: true },
    },
  }),
}
const EARLIER = { tickets: table({ schema }) }

const keysOf = (rows: readonly Entry[]): unknown[] => rows.map(({ key }) => key)
const listEntries = async (index: string): Promise<string[]> => {
  const prefix = `db/tickets.${index}/`
  const { pairs } = await server.etcd.range({ prefix })
  return pairs.map(({ keyText }) => keyText.slice(prefix.length))
}

test('supports a case-insensitive unique index on a nested field', async () => {
  const db = server.open(TABLES)
  const put = (key: string, mail: string) =>
    db.transaction(({ tickets }) => tickets.put(key, { requester: { mail } }))
  await put('a', 'Äda@example.com')
  await db.transaction(({ tickets }) => tickets.put('b', { requester: null }))
  expect(await toCode(put('c', 'äDA@example.com'))).toBe('UNIQUE_VIOLATION')
  await db.read(async ({ tickets: { byMail } }) => {
    expect((await byMail.get('ÄDA@EXAMPLE.COM'))?.value.requester?.mail).toBe('Äda@example.com')
    expect(await byMail.count([], { from: 'ÄD', to: 'ÄE' })).toBe(1)
  })
})

test('a multi-valued index has one entry per distinct array element', async () => {
  const [db, earlier] = [server.open(TABLES), server.open(EARLIER)]
  await db.transaction(({ tickets }) => tickets.put('a', { tags: ['x', 'X', 'y'] }))
  await earlier.transaction(({ tickets }) => tickets.put('b', { tags: ['y'] }))
  expect(await listEntries('byTag')).toEqual(['x a', 'y a', 'y b'])
  await earlier.transaction(({ tickets }) => tickets.put('a', { tags: ['z', 'y'] }))
  expect(await listEntries('byTag')).toEqual(['y a', 'y b', 'z a'])
  await db.transaction(async ({ tickets }) => {
    const [first] = await tickets.byTag.list('Y')
    expect(keysOf(await tickets.byTag.list('y', { after: first }))).toEqual(['b'])
    await expect(tickets.byTag.list([], { after: first })).rejects.toThrow('use page')
    const { next: cursor } = await tickets.byTag.page([], { limit: 2 })
    expect(keysOf((await tickets.byTag.page([], { cursor })).rows)).toEqual(['a'])
    tickets.delete('a')
  })
  expect(await listEntries('byTag')).toEqual(['y b'])
})

test('backfills a multi-valued index and enforces uniqueness across rows', async () => {
  const lines = (...parts: number[]) => ({ lines: parts.map((part) => ({ part })) })
  const earlier = server.open(EARLIER)
  await earlier.transaction(({ tickets }) => {
    for (const at of range(20)) tickets.put(`${at}`, lines(...range(30).map((n) => 30 * at + n)))
  })
  const db = server.open(TABLES)
  await db.ready()
  expect(await db.read(({ tickets }) => tickets.byPart.count())).toBe(600)
  const put = (row: Ticket) => toCode(db.transaction(({ tickets }) => tickets.put('new', row)))
  expect([await put(lines(600, 599)), await put(lines(600, 600))]).toEqual([
    'UNIQUE_VIOLATION',
    'resolved',
  ])
})

test('uses storage format version 2 only while an index requires that version', async () => {
  const readCatalog = async () => (await server.etcd.get('db/.catalog'))?.text
  const plain = server.open({ rows: table({ indexes: { byA: { on: [{ path: ['a'] }] } } }) })
  await plain.ready()
  const first = await readCatalog()
  expect(first).toBe(
    '{"format":1,"indexes":[{"table":"rows","name":"byA","on":["a"],"unique":false,"ready":true}]}',
  )
  await server.open({ rows: table({ indexes: { byB: { on: [{ path: ['a', 'b'] }] } } }) }).ready()
  expect(await readCatalog()).toMatch(/^{"format":2,/)
  const changed = table({ indexes: { byB: { on: [{ path: ['a', 'b'], each: true }] } } })
  expect(await toCode(server.open({ rows: changed }).ready())).toBe('INCOMPATIBLE')
  await plain.dropIndex('rows.byB')
  expect(await readCatalog()).toBe(first)
})

test('rejects invalid index paths at compile time or at runtime', () => {
  // @ts-expect-error The field is misspelt.
  table({ schema, indexes: { by: { on: [{ path: ['requester', 'mial'] }] } } })
  // @ts-expect-error Array fields require `each`.
  table({ schema, indexes: { by: { on: [{ path: ['tags'] }] } } })
  const parts = { path: ['lines', 'part'], each: true, lowerCase: true } as const
  // @ts-expect-error `lowerCase` requires a string field.
  table({ schema, indexes: { by: { on: [parts] } } })
  const each = { path: ['a'], each: true }
  for (const on of [
    [{ path: 'a' }],
    [{ path: [] }],
    [{ path: [0] }],
    [null],
    [each, each],
    [{ ...each, lower: true }],
  ])
    expect(() => table({ indexes: { by: { on: on as never } } })).toThrow(/by\.on/)
})

test('checkIndex detects and repairs inconsistencies from external writes', async () => {
  const db = server.open(TABLES)
  for (const first of [0, 50, 100])
    await db.transaction(({ tickets }) => {
      for (const at of range(50)) tickets.put(`${first + at}`, { tags: ['x'] })
    })
  await server.etcd.delete({ prefix: 'db/tickets.byTag/x 1' })
  await server.etcd.put('db/tickets/2', '{"tags":["y","z"]}')
  await server.etcd.delete('db/tickets/3')
  await server.etcd.put('db/tickets.byTag/x 4', 'damaged')
  const found = { stale: 3, missing: 64 }
  expect(await db.checkIndex('tickets.byTag')).toEqual(found)
  expect(await db.checkIndex('tickets.byTag', { repair: true })).toEqual(found)
  expect(await db.checkIndex('tickets.byTag')).toEqual({ stale: 0, missing: 0 })
  expect(await listEntries('byTag')).toHaveLength(150)
  expect(await toCode(db.checkIndex('tickets.byNothing'))).toBe('RangeError')
})

test.each([
  ['["x"]', 'reaches an array'],
  ['{"to":"x"}', 'ends at an object'],
  [String.raw`"\ud800"`, 'lone surrogate'],
])(
  'checkIndex reports a row that cannot be indexed, and repairs the others (%s)',
  async (mail, reason) => {
    const db = server.open(TABLES)
    await db.transaction(({ tickets }) => tickets.put('a', { requester: { mail: 'x' } }))
    await server.etcd.put('db/tickets/a', `{"requester":{"mail":${mail}}}`)
    await server.etcd.put('db/tickets/b', '{"requester":{"mail":"y"}}')
    const invalid = [{ key: 'a', reason: expect.stringContaining(reason) as string }]
    const repair = { repair: true }
    expect(await db.checkIndex('tickets.byMail', repair)).toEqual({ stale: 1, missing: 2, invalid })
    expect(await db.checkIndex('tickets.byMail')).toEqual({ stale: 0, missing: 1, invalid })
    await db.transaction(({ tickets }) => tickets.put('a', { requester: { mail: 'x' } }))
    expect(await db.checkIndex('tickets.byMail')).toStrictEqual({ stale: 0, missing: 0 })
  },
)

test('checkIndex counts all rows that cannot be indexed, and lists the first 100', async () => {
  const db = server.open(TABLES)
  await db.ready()
  const success = range(101).map((at) => ({ put: `db/tickets/${at}`, value: '{"tags":[{}]}' }))
  await server.etcd.txn({ success })
  const { missing, invalid } = await db.checkIndex('tickets.byTag')
  expect([missing, invalid?.length]).toEqual([101, 100])
})

test('an index repair identifies the rows that violate uniqueness', async () => {
  const db = server.open(TABLES)
  await db.transaction(({ tickets }) => tickets.put('a', { requester: { mail: 'x' } }))
  await server.etcd.put('db/tickets/b', '{"requester":{"mail":"X"}}')
  const repair = () => db.checkIndex('tickets.byMail', { repair: true })
  await expect(repair()).rejects.toThrow('has the same requester.mail as another row')
  await db.transaction(({ tickets }) => tickets.delete('b'))
  await repair()
  expect(await db.read(({ tickets }) => tickets.byMail.get('x'))).toMatchObject({ key: 'a' })
})
