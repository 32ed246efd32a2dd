import { describe, expect, test } from 'vitest'
import { bootstrapMembership, type RaftNode, recoverCluster, startNode } from '../../src/index.ts'
import { Disk } from '../support/disk.ts'
import { text, voters } from '../support/messages.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const peer = { id: 'd', address: 'at-d' }
const add = (other: unknown): unknown[] => [[{ type: 'add-learner', peer: other }]]

describe('invalid arguments do not stop the node', () => {
  test.each<[keyof RaftNode, string, unknown[]]>([
    ['propose', 'TypeError: command must be a Uint8Array, not string', ['x']],
    ['propose', 'not ArrayBuffer', [new ArrayBuffer(2)]],
    ['propose', 'not Uint16Array', [new Uint16Array(2)]],
    ['propose', 'not undefined', []],
    ['propose', 'isWanted must be a function', [text('x'), { isWanted: true }]],
    ['propose', 'options must be { signal }', [text('x'), new AbortController().signal]],
    ['read', 'signal must be an AbortSignal', [{ signal: new AbortController() }]],
    ['snapshot', 'options must be an object, not null', [null]],
    ['reconfigure', 'changes must be an object', []],
    ['reconfigure', 'RangeError: tickMs', [{ tickMs: Symbol('fast') }]],
    ['transferLeadership', 'to must be a string', [peer]],
    ['changeMembership', 'changes must be an array', [{ type: 'add-learner', peer }]],
    ['changeMembership', 'changes[0].type must be', [[{ type: 'add', peer }]]],
    ['changeMembership', 'changes[0].id must be', [[{ type: 'remove' }]]],
    ['changeMembership', 'changes[0]: unknown option peer', [[{ type: 'remove', peer }]]],
    ['changeMembership', 'changes[0].peer must be', add(undefined)],
    ['changeMembership', 'peer.address must be a string', add({ id: 'd' })],
    ['changeMembership', 'at most 255 bytes', add({ ...peer, id: 'é'.repeat(128) })],
    ['changeMembership', 'lone surrogate', add({ ...peer, address: '\uD800' })],
    ['changeMembership', 'expectedIndex must be', [...add(peer), { expectedIndex: '1' }]],
    ['replaceMember', 'replacement must be an object', [{ old: 'b', replacement: 'd' }]],
  ])('%s() rejects an invalid argument with "%s"', async (method, message, values) => {
    await using world = await World.of(['a', 'b'])
    const { node } = world.at('a')
    const call = watchOutcome(Reflect.apply(node[method] as () => Promise<unknown>, node, values))
    await world.settle()
    expect(String(call.error())).toContain(message)
    await Promise.all([node.propose(text('next')), world.settle()])
    expect(world.at('b').machine.state).toEqual(['next'])
  })
})

describe('startNode argument validation', () => {
  test.each<[string, object]>([
    ['id must be a string, not number', { id: 1 }],
    ['storage must be an object, not Promise', { storage: Promise.resolve() }],
    ['transport.start must be a function', { transport: {} }],
    ['stateMachine must be an object, not function', { stateMachine: ListMachine }],
    ['stateMachine.snapshot must be', { stateMachine: { apply() {} } }],
    ['stateMachine.loadSnapshot must be', { stateMachine: { apply() {}, persist() {} } }],
    ['membership must be the result of bootstrapMembership', { membership: peer }],
    ['contacts[0] must be an object', { contacts: ['at-b'] }],
    ['address must be a string', { address: 2380 }],
    ['trace must be a function', { trace: true }],
  ])('rejects with "%s"', async (message, options) => {
    const starting = new World().start('a', options)
    await expect(starting).rejects.toThrow(TypeError)
    await expect(starting).rejects.toThrow(message)
  })

  test('exported functions name the invalid argument in their errors', async () => {
    await expect(startNode(undefined as never)).rejects.toThrow('options must be an object')
    expect(() => bootstrapMembership(['a'] as never)).toThrow('peers[0] must be')
    const options = { id: 'd', members: [peer], commitUncertain: 'false' as never }
    await expect(recoverCluster(new TestStorage(new Disk()), options)).rejects.toThrow(
      'commitUncertain must be a boolean',
    )
  })

  test('durableIndex defaults to 0', async () => {
    const stateMachine = new ListMachine()
    Reflect.deleteProperty(stateMachine, 'durableIndex')
    await using world = await World.of(['a'], { stateMachine })
    await Promise.all([world.at('a').node.propose(text('x')), world.settle()])
    expect(stateMachine.state).toEqual(['x'])
  })
})

describe('defensive copies', () => {
  test.each([
    [{}, '123'],
    [{ copyCommands: false }, '333'],
  ])(
    'propose() copies its buffer unless copyCommands is false (options: %j, applied: %s)',
    async (options, applied) => {
      await using world = await World.of(['a', 'b'], options)
      const buffer = new Uint8Array(1)
      const proposals = ['1', '2', '3'].map((digit) => {
        buffer.set(text(digit))
        return world.at('b').node.propose(buffer)
      })
      await Promise.all([...proposals, world.settle()])
      expect(world.at('a').machine.state.join('')).toBe(applied)
    },
  )

  test('propose() does not copy a command that is too large', async () => {
    await using world = await World.of(['a'])
    const command = new Uint8Array(64 << 20)
    const before = process.memoryUsage().arrayBuffers
    const proposal = world.at('a').node.propose(command)
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1 << 20)
    await expect(proposal).rejects.toMatchObject({ code: 'PROPOSAL_TOO_LARGE' })
  })

  test('changeMembership() copies its arguments', async () => {
    await using world = await World.of(['a'])
    const reused = { ...peer }
    const changing = world.at('a').node.changeMembership([{ type: 'add-learner', peer: reused }])
    reused.id = 'e'
    await world.settle()
    expect((await changing).learners).toEqual(['d'])
  })

  test("mutating the result of status() does not change the node's membership", async () => {
    await using world = await World.of(['a', 'b'])
    const { node } = world.at('a')
    const shown = node.status().membership.voters as string[]
    shown.pop()
    world.isolate('b')
    const proposal = watchOutcome(node.propose(text('x')))
    await world.settle()
    expect(proposal.state()).toBe('waiting')
  })
})

test.each<[string, object]>([
  [
    'storage.compact must be',
    { storage: Object.assign(new TestStorage(new Disk()), { compact: 1 }) },
  ],
  [
    'storage.readSnapshot must be',
    { storage: Object.assign(new TestStorage(new Disk()), { readSnapshot: 1 }) },
  ],
  ['stateMachine.apply must be', { stateMachine: {} }],
  ['stateMachine.durableIndex must be', machineWith({ durableIndex: -1 })],
  ['stateMachine.saveSyncPoint must be', machineWith({ saveSyncPoint: true })],
  ['stateMachine.syncPoint must be', machineWith({ saveSyncPoint() {}, syncPoint: 1 })],
  ['environment.now must be', { environment: {} }],
  ['membership must be the result', { membership: { ...voters('a'), learners: undefined } }],
  ['membership.peers[0].address must be', { membership: { ...voters('a'), peers: [{ id: 'a' }] } }],
  ['contacts must be an array', { contacts: peer }],
])('startNode rejects its options with "%s"', async (message, options) => {
  await expect(new World().start('a', options)).rejects.toThrow(message)
})

function machineWith(members: object): object {
  return { stateMachine: Object.assign(new ListMachine(), members) }
}

test.each<[string, (node: RaftNode) => Promise<unknown>]>([
  ['force must be a boolean', (node) => node.changeMembership([], { force: 'no' as never })],
  ['changes[0] must be an object', (node) => node.changeMembership([null as never])],
  ['{ old, replacement } must be an object', (node) => node.replaceMember('b' as never)],
])('a membership change is rejected with "%s"', async (message, call) => {
  await using world = await World.of(['a'])
  const outcome = watchOutcome(call(world.at('a').node))
  await world.settle()
  expect(String(outcome.error())).toContain(message)
})

test('an id may have 255 bytes', async () => {
  await using world = await World.of(['x'.repeat(255)])
  expect(world.members.size).toBe(1)
})

test('only a node without peers may use a transport that has another id', async () => {
  await using world = new World()
  world.transportTraits = { nodeId: 'b' }
  await world.start('a', { membership: voters('a') })
  await world.start('b', { membership: voters('b', 'c') })
  await expect(world.start('c', { membership: voters('b', 'c') })).rejects.toThrow(
    "created with the id b, but the node's id is c",
  )
})

test('propose() does not copy a command that is declared immutable', async () => {
  await using world = await World.of(['a'])
  const { node, storage } = world.at('a')
  const command = text('x')
  await Promise.all([node.propose(command, { isImmutable: true }), world.settle()])
  expect(storage.disk.entries.at(-1)?.data).toBe(command)
})
