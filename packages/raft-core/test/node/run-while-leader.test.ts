import { expect, test, vi } from 'vitest'
import { RaftError, runWhileLeader } from '../../src/index.ts'
import { text } from '../support/messages.ts'
import { Gate, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

/** Runs `work` while a leads, and records the signal of each run. */
async function lead(world: World, work: () => unknown, options = {}) {
  const signals: AbortSignal[] = []
  const task = (_: number, signal: AbortSignal) => {
    signals.push(signal)
    return work()
  }
  const outcome = watchOutcome(runWhileLeader(world.at('a').node, task, options))
  await world.settle()
  return { outcome, signals, aborted: () => signals.map((signal) => signal.aborted) }
}

test('a task runs once per term, until the node stops', async () => {
  await using world = await World.of(ids)
  const { outcome, aborted } = await lead(world, () => {})
  watchOutcome(world.at('a').node.changeMembership([{ type: 'demote-voter', id: 'c' }]))
  await world.tick(3)
  expect(aborted()).toEqual([false])
  await world.elect('b')
  await world.elect('a')
  expect(aborted()).toEqual([true, false])
  await world.at('a').node.close()
  await world.settle()
  expect([aborted(), outcome.state()]).toEqual([[true, true], 'done'])
})

test('a task waits for that of the previous term, whose error is a cancellation', async () => {
  await using world = await World.of(ids)
  const gate = Object.assign(new Gate(), { isShut: true, failure: new Error('cancelled') })
  const { outcome, aborted } = await lead(world, () => gate.pass())
  await world.elect('b')
  await world.elect('a')
  expect(aborted()).toEqual([true])
  gate.open()
  gate.isShut = true
  await world.settle()
  expect([aborted(), outcome.state()]).toEqual([[true, false], 'waiting'])
})

test('an error during leadership rejects the call, and aborts the task', async () => {
  await using world = await World.of(ids)
  const error = new RaftError('STOPPED', 'another node has stopped')
  const { outcome, aborted } = await lead(world, () => Promise.reject(error))
  expect([outcome.error(), aborted(), world.at('a').node.status().role]).toEqual([
    error,
    [true],
    'leader',
  ])
})

test('a request that fails because the node is closing does not reject the call', async () => {
  await using world = await World.of(ids, { handOver: true })
  const { node } = world.at('a')
  const { outcome } = await lead(world, () => Promise.all([node.close(), node.propose(text('x'))]))
  await world.tick(2)
  expect(outcome.state()).toBe('done')
})

test('after an abort, the call resolves once the task has finished', async () => {
  await using world = await World.of(ids)
  const gate = Object.assign(new Gate(), { isShut: true })
  const controller = new AbortController()
  const { outcome, aborted } = await lead(world, () => gate.pass(), { signal: controller.signal })
  controller.abort()
  await world.settle()
  expect([aborted(), outcome.state()]).toEqual([[true], 'waiting'])
  gate.open()
  await world.settle()
  expect(outcome.state()).toBe('done')
})

test('a task starts only after a read has succeeded', async () => {
  await using world = await World.of(ids)
  const busy = new RaftError('UNAVAILABLE', 'busy')
  vi.spyOn(world.at('a').node, 'read').mockRejectedValueOnce(busy).mockRejectedValueOnce(busy)
  const after = vi.fn<(ms: number, retry: () => void) => () => void>(() => () => {})
  const { aborted } = await lead(world, () => {}, { environment: { after } })
  for (const retry of [0, 1]) {
    expect(aborted()).toEqual([])
    after.mock.calls[retry]![1]()
    await world.settle()
  }
  expect(aborted()).toEqual([false])
})

test('a task does not start if the leadership ends during its read', async () => {
  await using world = await World.of(ids)
  world.isolate('a')
  const { aborted } = await lead(world, () => {})
  world.heal()
  await world.elect('b')
  expect(aborted()).toEqual([])
})

test("a failed task's remaining work is cancelled with STOPPED", async () => {
  await using world = await World.of(ids)
  const cause = new Error('failed')
  const { signals } = await lead(world, () => Promise.reject(cause))
  expect(signals[0]?.reason).toMatchObject({ code: 'STOPPED', cause })
})
