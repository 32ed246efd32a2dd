import { expect, test } from 'vitest'
import { runAfter } from '../../src/environment.ts'
import { Pacer } from '../../src/shared-transport/pacer.ts'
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

test('urgent tasks have slots of their own, and a slot is free once its group has paused', async () => {
  const pacer = new Pacer(virtualTime(), 1)
  const ran: string[] = []
  const add = (name: string) => pacer.add(name, () => ran.push(name), name.startsWith('urgent'))
  for (const name of ['first', 'second']) add(name)
  await pass(1_000)
  for (const name of ['urgent 1', 'urgent 2']) add(name)
  await pass(1_000)
  expect(ran).toEqual(['first', 'urgent 1'])
  for (const name of ['first', 'urgent 1', 'urgent 2'])
    await pass(100).then(() => pacer.release(name))
  await pass(100)
  pacer.close()
  expect(ran).toEqual(['first', 'urgent 1', 'urgent 2', 'second'])
})
