import { expect, test } from 'vitest'
import type { StateMachine } from '../../src/index.ts'
import { text } from '../support/messages.ts'
import { ListMachine, watchOutcome, World } from '../support/world.ts'

function machineWith(overrides: Partial<StateMachine>): ListMachine {
  return Object.assign(new ListMachine(), overrides)
}

async function write(world: World): Promise<string> {
  const outcome = watchOutcome(world.at('a').node.propose(text('x')))
  await world.settle()
  return outcome.state()
}

async function takeSnapshot(world: World): Promise<void> {
  await write(world)
  await Promise.all([world.at('a').node.snapshot(), world.settle()])
}

async function writeAfterReuse(
  stateMachine: StateMachine<string>,
  prepare: (world: World) => Promise<unknown> = write,
): Promise<string> {
  await using world = await World.of(['a'], { stateMachine })
  await prepare(world)
  await world.restart('a', { stateMachine })
  await world.elect('a')
  return await write(world)
}

test('promises among the results stop the node', async () => {
  const stateMachine = machineWith({ apply: (commands) => commands.map(async () => 'late') })
  await using world = await World.of(['a'], { stateMachine })
  expect(await write(world)).toBe('failed')
  expect(String(await world.at('a').node.stopped)).toMatch(/TypeError.*promises/)
})

test('a node does not start with a reused instance', async () => {
  const machine = new ListMachine()
  await expect(writeAfterReuse(machine)).rejects.toThrow('Create a new state machine')
  expect(machine.state).toEqual(['x'])
})

test('nodes that share an instance stop instead of applying a command twice', async () => {
  const stateMachine = new ListMachine()
  await using world = await World.of(['a', 'b'], { stateMachine })
  await write(world)
  await world.tick(2)
  expect(stateMachine.state).toEqual(['x'])
  expect(String(await world.at('b').node.stopped)).toMatch('Create a new state machine')
})

test('an instance may be reused if a snapshot replaces its state', async () => {
  expect(await writeAfterReuse(new ListMachine(), takeSnapshot)).toBe('done')
})

test('an instance may be reused if it reports its durableIndex', async () => {
  const machine = new ListMachine()
  Object.defineProperty(machine, 'durableIndex', { get: () => machine.applied.at(-1) ?? 0 })
  expect(await writeAfterReuse(machine)).toBe('done')
})

test('a stateless instance may be reused, and need not read its snapshot', async () => {
  const machine = machineWith({
    apply: (commands) => commands.map(() => ''),
    async *snapshot() {},
    async restore() {},
  })
  for (const prepare of [write, takeSnapshot])
    expect(await writeAfterReuse(machine, prepare)).toBe('done')
})

test('a node does not start if restore ignores the data', async () => {
  const machine = machineWith({ async restore() {} })
  await expect(writeAfterReuse(machine, takeSnapshot)).rejects.toThrow('restore read nothing')
})

test("a follower stops if restore ignores the leader's snapshot", async () => {
  await using world = await World.of(['a'], { keepEntries: 0 })
  await takeSnapshot(world)
  const stateMachine = machineWith({ async restore() {} })
  const contacts = [{ id: 'a', address: 'at-a' }]
  const { node } = await world.start('b', { stateMachine, contacts })
  watchOutcome(world.at('a').node.addMember({ id: 'b', address: 'at-b' }))
  await world.tick(10)
  expect(String(await node.stopped)).toMatch('restore read nothing')
})
