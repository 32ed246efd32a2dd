/** A bulk operation must modify each selected row exactly once, and no other rows. */
import { expect, test } from 'vitest'
import {
  type Definitions,
  type EachOptions,
  type OpenDatabase,
  table,
  type TransactionTables,
  typed,
} from '../../src/index.ts'
import { range } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

type Ticket = { key: [string, number]; value: { price: number; tags: string[] } }
const TABLES = {
  tickets: table({
    key: typed<Ticket['key']>(),
    schema: typed<Ticket['value']>(),
    indexes: { byPrice: { on: ['price'] }, byTag: { on: [{ path: ['tags'], each: true }] } },
  }),
}
type Tx = TransactionTables<typeof TABLES>
const PRICES = range(20)
const CENTS = PRICES.map((price) => price * 100)

const remove = ({ tickets }: Tx, { key }: Ticket) => tickets.delete(key)
const toCents = ({ tickets }: Tx, { key, value }: Ticket) =>
  tickets.put(key, { ...value, price: value.price * 100 })
const crashHalfway = (tx: Tx, row: Ticket) => {
  if (row.key[1] === 10) throw new Error('crash')
  toCents(tx, row)
}
const readPrices = async (db: OpenDatabase<typeof TABLES>) =>
  (await db.read(({ tickets }) => tickets.list())).map(({ value }) => value.price)

async function start() {
  const bench = await startBench()
  const db = bench.open(TABLES)
  await db.transaction(({ tickets }) => {
    for (const price of PRICES)
      tickets.put([price < 10 ? '1' : '17', price], { price, tags: ['a', 'b'] })
  })
  return { ...bench, db }
}

test.for<['tickets' | 'tickets.byPrice' | 'tickets.byTag', EachOptions, string]>([
  ['tickets', { prefix: '1' }, 'composite keys'],
  ['tickets', { prefix: '' }, 'empty prefix'],
  ['tickets', { prefix: [] }, 'empty prefix'],
  ['tickets.byPrice', { prefix: [] }, 'empty prefix'],
  ['tickets', { from: undefined }, 'is undefined'],
  ['tickets', { prefix: ['1'], to: '5' }, 'different type'],
  ['tickets', { to: ['1', '5'] }, 'different type'],
  ['tickets.byPrice', { to: undefined }, 'is undefined'],
  ['tickets.byPrice', { from: 0, to: '5' }, 'different type'],
  ['tickets.byTag', { from: 5 }, 'different type'],
])(
  'each() detects a range that would select unintended rows (target: %s, options: %o)',
  async ([over, options, message]) => {
    const { db } = await start()
    await expect(db.each(over, options, remove)).rejects.toThrow(message)
    expect(await readPrices(db)).toEqual(PRICES)
  },
)

test('list, count and page reject ambiguous ranges', async () => {
  const { db } = await start()
  await db.read(async ({ tickets }) => {
    await expect(tickets.list({ prefix: '1' })).rejects.toThrow('composite keys')
    await expect(tickets.count({ prefix: undefined })).rejects.toThrow('undefined')
    await expect(tickets.page({ to: undefined })).rejects.toThrow('undefined')
    await expect(tickets.byPrice.list([], { to: undefined })).rejects.toThrow('undefined')
    expect(await tickets.list({ from: ['1', 8], to: '17' })).toHaveLength(2)
  })
})

test.for([
  ['table', { prefix: '1' }, 'composite keys'],
  ['table', { prefix: ['1'], to: '5' }, 'different type'],
  ['index', { to: '5' }, 'different type'],
] as const)(
  'list, page and count apply the same checks (%s, %o)',
  async ([over, options, message]) => {
    const { db } = await start()
    for (const verb of ['list', 'page', 'count'] as const) {
      // Call the methods as JavaScript would, because the types reject these options.
      const selecting = db.read(({ tickets }): unknown =>
        over === 'table'
          ? Reflect.apply(tickets[verb], tickets, [options])
          : Reflect.apply(tickets.byPrice[verb], tickets.byPrice, [[], options]),
      )
      await expect(selecting).rejects.toThrow(message)
    }
  },
)

test("count checks the transaction's own writes", async () => {
  const schema = typed<{ price: number | string }>()
  const indexes = { byPrice: { on: ['price'] } } as const
  const tables = { rows: table({ key: typed<string | [string, string]>(), schema, indexes }) }
  const db = (await startBench()).open(tables)
  await db.transaction(async ({ rows }) => {
    rows.put(['20', 'a'], { price: 1 })
    await expect(rows.count({ prefix: '2' })).rejects.toThrow('composite keys')
    await expect(rows.byPrice.count([], { to: '5' })).rejects.toThrow('different type')
  })
  await db.transaction(async ({ rows }) => {
    rows.delete(['20', 'a'])
    expect(await rows.count({ prefix: '2' })).toBe(0)
  })
})

test('type-checks each() options against the table definition', async () => {
  const { db } = await start()
  // @ts-expect-error: the prefix of a composite key is an array
  await expect(db.each('tickets', { prefix: '1' }, remove)).rejects.toThrow(TypeError)
  // @ts-expect-error: the second part of the key is a number
  await expect(db.each('tickets', { prefix: ['1'], to: '5' }, remove)).rejects.toThrow(TypeError)
  // @ts-expect-error: a price is a number
  await expect(db.each('tickets.byPrice', { to: '5' }, remove)).rejects.toThrow(TypeError)
  expect(await db.each('tickets.byPrice', { to: 2 }, remove)).toBe(2)
  expect(await db.each<'tickets'>('tickets', { prefix: ['1'], to: 5 }, remove)).toBe(3)
})

test('each() type-checks when called from generic code', async () => {
  const { db } = await start()
  const skip = () => {}
  const countAll = <Tables extends Definitions>(
    on: OpenDatabase<Tables>,
    over: Parameters<typeof on.each>[0],
  ) => on.each(over, {}, skip)
  const countIn = <Name extends 'tickets' | 'tickets.byTag'>(
    over: Name,
    prefixes: Record<Name, string>,
  ) => db.each(over, { prefix: [prefixes[over]] }, skip)
  const countSome = (options: { prefix: [string]; to: number } | { to: string }) =>
    db.each('tickets', options, skip)
  expect(await countAll(db, 'tickets')).toBe(20)
  expect(await countIn('tickets', { tickets: '1' })).toBe(10)
  expect(await countSome({ to: '17' })).toBe(10)
  // @ts-expect-error: an unknown option
  await expect(db.each('tickets', { from: '1', upTo: '2' }, skip)).rejects.toThrow('upTo')
})

test.for(['tickets.byPrice', 'tickets.byTag'] as const)(
  'a resumed migration updates each row exactly once (scanning: %s)',
  async (over) => {
    const { db, open, cluster } = await start()
    const options = { name: 'cents', once: false }
    await expect(db.each(over, options, crashHalfway)).rejects.toThrow('crash')
    await open(TABLES).each(over, options, toCents)
    expect(await readPrices(db)).toEqual(CENTS)
    expect((await cluster.admin.client.range({ prefix: 'db/.walks/' })).count).toBe(0)
    expect(await db.each(over, {}, toCents)).toBe(PRICES.length)
  },
)

test('a new scan ignores leftover state from a completed scan', async () => {
  const { db, cluster } = await start()
  const options = { name: 'cents', once: false }
  await expect(db.each('tickets.byPrice', options, crashHalfway)).rejects.toThrow('crash')
  await cluster.admin.client.delete('db/.walks/cents')
  expect(await db.each('tickets.byPrice', options, remove)).toBe(PRICES.length)
})

test('each() rejects resuming a scan with a different range', async () => {
  const { db } = await start()
  const scan = (bounds: EachOptions, visit = toCents) =>
    db.each('tickets', { ...bounds, name: 'cents', once: true }, visit)
  await expect(scan({ to: '2' }, crashHalfway)).rejects.toThrow('crash')
  await expect(scan({ to: ['1', 2] })).rejects.toMatchObject({ code: 'INCOMPATIBLE' })
  await expect(scan({ to: '3' })).rejects.toThrow('bounds {"to":"2"}')
  await scan({ to: '2' })
  expect(await readPrices(db)).toEqual(CENTS)
})
