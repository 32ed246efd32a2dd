/** The shop's tables and transactions. Version 2 adds a discount field and an index. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import type { Embedded } from '@coracle/embedded'
import { database, queue, table } from '@coracle/tables'
import { z } from 'zod'

export const Item = z.object({ priceCents: z.int().min(0), count: z.int().min(0) })
export const Purchase = z.object({ item: z.string(), count: z.int().min(1) })

/** The email address of the customer whose request is being served. */
export const user = new AsyncLocalStorage<string>()

const Order = z.object({
  customer: z.uuid(),
  item: z.string(),
  count: z.int(),
  totalCents: z.int(),
  placedAt: z.int(),
  isConfirmed: z.boolean(),
})
const Mail = z.object({ to: z.email(), order: z.uuid() })

const FIRST = {
  stock: table({ schema: Item }),
  customers: table({
    schema: z.object({ email: z.email() }),
    indexes: { byEmail: { on: ['email'], unique: true } },
  }),
  orders: table({ schema: Order, indexes: { byTime: { on: ['placedAt'] } } }),
  mails: queue({ schema: Mail }),
}

const SECOND = {
  ...FIRST,
  orders: table({
    schema: Order.extend({ discountCents: z.int().optional() }),
    indexes: { byTime: { on: ['placedAt'] }, byItem: { on: ['item'] } },
  }),
}

export class SoldOut extends Error {}

export type Shop = ReturnType<typeof openShop>

/** Opens either version of the shop, so that a single build can demonstrate a rolling upgrade. */
export function openShop(
  etcd: Embedded['client'],
  { version, timeoutMs }: { readonly version: number; readonly timeoutMs: number },
) {
  const tables = version === 1 ? (FIRST as unknown as typeof SECOND) : SECOND
  const db = database(etcd, {
    prefix: 'shop/',
    tables,
    timeoutMs,
    onError: ({ message }) => console.error(`       ${message}`),
  })

  /** A nested transaction: the customer is added only if the order commits. */
  const findOrAddCustomer = (email: string, within: object) =>
    db.transaction(
      async ({ customers }) => {
        const known = await customers.byEmail.get(email)
        const key = known?.key ?? randomUUID()
        if (known === undefined) customers.put(key, { email })
        return key
      },
      { within },
    )

  const placeOrder = ({ item, count }: z.infer<typeof Purchase>, idempotencyKey: string) =>
    db.transaction(
      async (tx) => {
        const { stock, orders, mails } = tx
        const email = user.getStore() as string
        const [shelf, customer] = await Promise.all([stock.get(item), findOrAddCustomer(email, tx)])
        if (shelf === undefined || shelf.count < count) throw new SoldOut(`${item} is sold out`)
        stock.put(item, { ...shelf, count: shelf.count - count })

        const id = randomUUID()
        const priceCents = count * shelf.priceCents
        const order = {
          customer,
          item,
          count,
          totalCents: priceCents,
          placedAt: Date.now(),
          isConfirmed: false,
        }
        const discountCents = count >= 3 ? Math.round(priceCents / 10) : 0
        orders.put(
          id,
          version === 1
            ? order
            : { ...order, totalCents: priceCents - discountCents, discountCents },
        )
        mails.add({ to: email, order: id })
        return id
      },
      { idempotencyKey: `${user.getStore()} ${idempotencyKey}` },
    )

  const sendMails = (
    send: (mail: z.infer<typeof Mail>, id: string, signal: AbortSignal) => Promise<void>,
  ) =>
    db.work(
      'mails',
      async (mail, { id, signal, finish }) => {
        await send(mail, id, signal)
        await finish(async ({ orders }) => {
          const order = await orders.get(mail.order)
          if (order !== undefined) orders.put(mail.order, { ...order, isConfirmed: true })
        })
      },
      { concurrency: 32, backoffMs: 200, ttl: 3 },
    )

  const watchFront = (signal: AbortSignal) =>
    db.watch(
      async ({ stock, orders }) => ({
        stock: await stock.list(),
        orders: await orders.byTime.list([], { reverse: true, limit: 10 }),
      }),
      { signal },
    )

  /** Reads all tables from one consistent snapshot. */
  const readBooks = async () => {
    await db.ready()
    return await db.read(
      async ({ stock, customers, orders, mails }) => ({
        stock: await stock.list(),
        customers: await customers.list(),
        orders: await (version === 1 ? orders.list() : orders.byItem.list()),
        deadMails: (await mails.listDead()).length,
      }),
      { timeoutMs: 60_000 },
    )
  }

  return {
    restock: (name: string, item: z.infer<typeof Item>) =>
      db.transaction(({ stock }) => stock.put(name, item)),
    placeOrder,
    sendMails,
    watchFront,
    readBooks,
    hasUnsentMails: () => db.read(async ({ mails }) => (await mails.list({ limit: 1 })).length > 0),
    close: () => db.close(),
  }
}
