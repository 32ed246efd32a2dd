import { expect, test } from 'vitest'
import type { RunningNode, StateMachine } from '../../src/index.ts'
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

/** Starts a cluster in which the `apply` method of one node awaits `call`. Returns that node's failure. */
async function failureOf(id: string, call: (node: RunningNode, world: World) => Promise<unknown>) {
  await using world = await World.of(['a', 'b', 'c'])
  const { node, machine } = world.at(id)
  Object.assign(machine, { apply: () => call(node, world) })
  const stopped = watchOutcome(node.stopped)
  await write(world)
  await world.tick(80)
  return stopped.value()
}

const learner = { type: 'add-learner', peer: { id: 'd', address: 'at-d' } } as const

test.each<[string, string, (node: RunningNode) => Promise<unknown>]>([
  ['propose', 'a', (node) => node.propose(text('y'))],
  ['propose', 'b', (node) => node.propose(text('y'))],
  ['read', 'a', (node) => node.read()],
  ['read', 'b', (node) => node.read()],
  ['changeMembership', 'a', (node) => node.changeMembership([learner])],
  [
    'propose and wraps its error',
    'a',
    (node) => node.propose(text('y')).catch((cause) => Promise.reject(new Error('no', { cause }))),
  ],
])('the failure names the mistake if apply awaits %s on node %s', async (_, id, call) => {
  expect(await failureOf(id, call)).toMatchObject({
    name: 'TypeError',
    message: expect.stringMatching(/^apply waited for a call to its own node.*log entry \d+\)$/),
    cause: expect.any(Error),
  })
})

test("apply is not blamed for another node's timeout, while its own node's requests time out", async () => {
  const failure = await failureOf('a', (_, world) => {
    world.isolate('c')
    return world.at('c').node.read()
  })
  expect(failure).toMatchObject({ name: 'RaftError', code: 'UNAVAILABLE' })
})

test('apply is not blamed for an unrelated error after a request has timed out', async () => {
  const own = new Error('the disk is full')
  own.cause = own
  const failure = await failureOf('a', async (node) => {
    await new Promise((timedOut) => void node.read().catch(timedOut))
    throw own
  })
  expect(failure).toBe(own)
})
