import { expect, test } from 'vitest'
import { runAfter } from '../../src/environment.ts'
import { Pacer } from '../../src/groups/pacer.ts'
import { pass, virtualTime } from './network.ts'

test.each([
  ['on time', 0, { urgent: 30, background: 50 }],
  ['late', 100, { urgent: 30, background: 3 }],
])('the tasks of four steps that are %s', async (_, lagMs, expected) => {
  const time = virtualTime()
  let totalLagMs = 0
  const pacer = new Pacer({
    ...time,
    now: () => time.now() + totalLagMs,
    after: (delayMs, callback) =>
      runAfter(time, delayMs, () => {
        totalLagMs += lagMs
        callback()
      }),
  })
  const ran = { urgent: 0, background: 0 }
  for (let n = 0; n < 100; n++) pacer.add(`idle ${n}`, () => ran.background++, false)
  for (let n = 0; n < 30; n++) pacer.add(`wanted ${n}`, () => ran.urgent++, true)
  await pass(175)
  pacer.close()
  expect(ran).toEqual(expected)
})
