import { expect, test } from 'vitest'
import { runAfter } from '../../src/platform/environment.ts'
import { Pacer } from '../../src/shared-transport/pacer.ts'
import { pass, virtualTime } from './network.ts'

/** Counts the tasks that run in half a second, if every timer is late by `lagMs`. */
async function countTasks(lagMs: number) {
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
  for (let n = 0; n < 5_000; n++) pacer.add(`idle ${n}`, () => ran.background++, false)
  for (let n = 0; n < 30; n++) pacer.add(`wanted ${n}`, () => ran.urgent++, true)
  await pass(500)
  pacer.close()
  return ran
}

test('an overloaded process runs fewer background tasks, but all urgent ones', async () => {
  const [onTime, late] = [await countTasks(0), await countTasks(500)]
  expect([onTime.urgent, late.urgent]).toEqual([30, 30])
  expect(late.background).toBeGreaterThan(0)
  expect(late.background).toBeLessThan(onTime.background / 2)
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
