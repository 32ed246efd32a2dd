import { testReplicas } from '@coracle/replica'
import { expect, test } from 'vitest'
import { HOLD_MS, seatsV1, seatsV2 } from '../src/seats.ts'

const ada = { seat: 1, customer: 'ada' }
const bob = { seat: 1, customer: 'bob' }

test('a hold blocks other customers until it expires', async () => {
  const { commands, advance } = testReplicas(seatsV1)
  expect([await commands.hold(ada), await commands.hold(bob)]).toEqual([true, false])
  await advance(HOLD_MS)
  expect([await commands.hold(bob), await commands.buy(ada)]).toEqual([true, false])
})

test('sales and holds survive the upgrade', async () => {
  const before = testReplicas(seatsV1, { now: 7 })
  await before.commands.hold(ada)
  await before.commands.buy(ada)
  await before.commands.hold({ ...bob, seat: 2 })
  const { commands, read } = await before.upgrade(seatsV2)
  await commands.buy({ ...bob, seat: 2 })
  expect(await read(({ sold }) => [...sold.values()])).toEqual([
    { customer: 'ada', at: null },
    { customer: 'bob', at: new Date(7) },
  ])
})
