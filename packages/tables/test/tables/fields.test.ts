/** Tests preservation and removal of fields that the schema does not define. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import { table, typed } from '../../src/index.ts'
import { keepUnknown } from '../../src/tables/unknown-fields.ts'
import { range, useServer } from '../support/server.ts'

const server = useServer()
const Line = z.object({ id: z.number(), count: z.number() })
const Order = z.object({ lines: z.array(Line) })
type Order = z.infer<typeof Order>

const newOrder = (length: number) => ({
  gift: true,
  lines: range(length).map((id) => ({ id, count: 1, tax: 10 + id })),
})

async function edit(
  orders: ReturnType<typeof table<Order>>,
  change: (order: Order) => unknown,
): Promise<unknown> {
  const next = server.open({ orders: table() })
  await next.transaction((tables) => tables.orders.put('a', newOrder(3)))
  await server.open({ orders }).transaction(async (tables) => {
    tables.orders.put('a', change((await tables.orders.get('a'))!) as Order)
  })
  return await next.read((tables) => tables.orders.get('a'))
}

test.for<[string, (lines: Order['lines']) => Order['lines']]>([
  ['edits an array element in place', (lines) => (lines[1]!.count++, lines)],
  [
    'removes one element and edits another',
    ([, first, ...rest]) => [{ ...first!, count: 2 }, ...rest],
  ],
  [
    'edits and reorders elements',
    (lines) => lines.map((line) => ({ ...line, count: 9 - line.id })).reverse(),
  ],
  ['copies the row', (lines) => structuredClone(lines)],
])('preserves unknown fields when old code %s', async ([, change]) => {
  const edited = await edit(table({ schema: Order }), (order) => ({
    ...order,
    lines: change(order.lines),
  }))
  expect(edited).toEqual({ gift: true, lines: change(newOrder(3).lines) })
})

test('strips unknown fields that are not already in the stored row', async () => {
  const request = { gift: false, isPaid: 1n, lines: [{ id: 0, count: 1, tax: 0, gift: true }] }
  expect(await edit(table({ schema: Order }), (order) => ({ ...order, ...request }))).toEqual({
    lines: [{ id: 0, count: 1 }],
  })
})

test('put() strips unknown fields if the transaction has not read the row', async () => {
  const db = server.open({ orders: table({ schema: Order }), other: table() })
  await server.etcd.put('db/orders/a', JSON.stringify(newOrder(0)))
  await Promise.all([
    db.transaction(({ orders }) => orders.get('a')),
    db.transaction(
      async ({ orders, other }) => (await other.get('a'), orders.put('a', newOrder(0))),
    ),
  ])
  expect(await db.read(({ orders }) => orders.get('a'))).toEqual({ lines: [] })
})

test.for([
  ['strips', Order],
  ['rejects', z.strictObject({ lines: z.array(z.strictObject(Line.shape)) })],
  ['passes', typed<Order>()],
] as const)(
  'put() drops the fields listed in removedFields (the schema %s unknown fields)',
  async ([, schema]) => {
    const orders = table<Order>({ schema, removedFields: ['gift', 'lines.tax'] })
    expect(await edit(orders, (order) => order)).toEqual(Order.parse(newOrder(3)))
  },
)

test('preserves unknown fields in large arrays in linear time', () => {
  const order = newOrder(1_000)
  let looks = 0
  const lines = order.lines.map(
    (line) => new Proxy(line, { get: (...args) => (looks++, Reflect.get(...args)) }),
  )
  const input = { lines: order.lines.toReversed() }
  expect(keepUnknown(input, Order.parse(input), () => ({ lines }))).toEqual(input)
  expect(looks).toBe(1_000)
})
