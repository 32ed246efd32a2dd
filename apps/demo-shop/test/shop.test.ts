import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startEmbedded } from '@coracle/embedded'
import { expect, onTestFinished, test } from 'vitest'
import { openShop, SoldOut, user } from '../src/shop.ts'

test('concurrent orders never oversell, belong to the right customers and are idempotent', async () => {
  const location = await mkdtemp(join(tmpdir(), 'coracle-shop-'))
  onTestFinished(() => rm(location, { recursive: true }))
  await using server = await startEmbedded({ location, log() {} })
  const shop = openShop(server.client, { version: 2, timeoutMs: Infinity })
  const order = (email: string) =>
    user.run(email, () => shop.placeOrder({ item: 'anchor', count: 1 }, 'first'))
  const emails = ['a@example.com', 'b@example.com', 'c@example.com']

  await shop.restock('anchor', { priceCents: 100, count: 2 })
  const outcomes = await Promise.all(
    emails.map((email) => order(email).catch((error: unknown) => error)),
  )
  expect(outcomes.filter((each) => each instanceof SoldOut)).toHaveLength(1)
  const { stock, orders, customers } = await shop.readBooks()
  expect([stock[0]?.value.count, orders.length, customers.length]).toEqual([0, 2, 2])
  for (const { key: id, value } of orders) {
    const email = emails[outcomes.indexOf(id)] as string
    expect(customers).toContainEqual({ key: value.customer, value: { email } })
    expect(await order(email)).toBe(id)
  }
  await shop.close()
})
