import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { Gate, ListMachine, World } from '../support/world.ts'

const gate = new Gate()
const encoded = ({ state }: ListMachine): Uint8Array => text(JSON.stringify(state))

const LIVE = {
  async *generator(this: ListMachine) {
    yield text(' ')
    await gate.pass()
    yield encoded(this)
  },
  async promise(this: ListMachine) {
    await gate.pass()
    return encoded(this)
  },
}

/**
 * Applies command x, starts a snapshot that blocks, and proposes command y. Returns the commands
 * that were applied before the snapshot was unblocked.
 */
async function proposeDuringSnapshot(world: World): Promise<readonly string[]> {
  const { node, machine } = world.at('a')
  await Promise.all([node.propose(text('x')), world.settle()])
  gate.isShut = true
  const taking = node.snapshot()
  await world.settle()
  const proposing = node.propose(text('y'))
  await world.settle()
  const meanwhile = [...machine.state]
  gate.open()
  await Promise.all([taking, proposing, world.settle()])
  return meanwhile
}

function worldWith(snapshot: (this: ListMachine) => unknown): Promise<World> {
  return World.of(['a'], { stateMachine: Object.assign(new ListMachine(), { snapshot }) })
}

test.each(Object.entries(LIVE))(
  'commands are not applied while a snapshot is reading the live state (%s)',
  async (_, snapshot) => {
    await using world = await worldWith(snapshot)
    expect(await proposeDuringSnapshot(world)).toEqual(['x'])
    const { machine } = await world.restart('a')
    await world.elect('a')
    expect(machine.state).toEqual(['x', 'y'])
  },
)

test('commands are applied during a snapshot if snapshot() copies the state first', async () => {
  await using world = await worldWith(function () {
    return LIVE.generator.call(Object.assign(new ListMachine(), { state: [...this.state] }))
  })
  expect(await proposeDuringSnapshot(world)).toEqual(['x', 'y'])
})

test('a lazily generated snapshot excludes commands applied after snapshot() was called', async () => {
  await using world = await worldWith(function () {
    return (async function* (machine) {
      yield encoded(machine)
    })(this)
  })
  const { storage } = world.at('a')
  const write = storage.writeSnapshot.bind(storage)
  storage.writeSnapshot = async (...args) => {
    await gate.pass()
    await write(...args)
  }
  expect(await proposeDuringSnapshot(world)).toEqual(['x', 'y'])
  const { machine } = await world.restart('a')
  await world.elect('a')
  expect(machine.state).toEqual(['x', 'y'])
})

test('a generator may reuse the buffer of a chunk', async () => {
  await using world = await worldWith(async function* () {
    const buffer = new Uint8Array(1)
    for (const byte of [1, 2]) yield buffer.fill(byte)
  })
  const { node, storage } = world.at('a')
  const kept: Uint8Array[] = []
  storage.writeSnapshot = async (_meta, chunks) => {
    for await (const chunk of chunks) kept.push(chunk)
  }
  await Promise.all([node.snapshot(), world.settle()])
  expect(kept).toEqual([Uint8Array.of(1), Uint8Array.of(2)])
})

test.each([[['text']], [{ count: 1 }]])(
  'the node stops with a TypeError if snapshot() returns %j',
  async (result) => {
    await using world = await worldWith(() => result)
    const { node, storage } = world.at('a')
    await Promise.allSettled([node.snapshot(), world.settle()])
    expect(String(await node.stopped)).toMatch(/^TypeError: .*snapshot.* must be/)
    expect(storage.disk.snapshot).toBeNull()
  },
)
