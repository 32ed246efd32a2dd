import { describe, expect, test } from 'vitest'
import { startNode } from '../../src/node/node.ts'
import { Disk } from '../support/disk.ts'
import { text, voters } from '../support/messages.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const ID = 'default'
const peer = (id: string) => ({ id, address: id })

function startAlone(disk: Disk, options: object = {}) {
  const parts = { storage: new TestStorage(disk), stateMachine: new ListMachine() }
  return startNode({ ...parts, tickMs: 5, electionTicks: 1000, ...options })
}

/** Returns the disk of a sole member that has applied the command `x`. */
async function usedDisk(): Promise<Disk> {
  const disk = new Disk()
  await using node = await startAlone(disk)
  await node.propose(text('x'))
  return disk
}

describe('a node without a transport', () => {
  test('has the id default, and keeps its data across restarts without a warning', async () => {
    const warnings: string[] = []
    const onWarning = (message: string) => warnings.push(message)
    await using node = await startAlone(await usedDisk(), { onWarning })
    expect((await node.propose(text('y'))).result).toBe('y is number 2')
    expect(node.id).toBe(ID)
    expect(warnings).toEqual([])
  })

  test.each([
    { id: 'a' },
    { id: ID },
    { id: undefined },
    { transport: undefined },
    { cluster: undefined },
    { membership: [peer('a')] },
    { membership: undefined },
    { contacts: [peer('b')] },
    { address: 'a' },
  ])('rejects %o, and writes nothing', async (options) => {
    const disk = new Disk()
    const starting = startAlone(disk, options)
    await expect(starting).rejects.toThrow(TypeError)
    await expect(starting).rejects.toThrow(`omit ${Object.keys(options)[0]}`)
    expect(disk.load()).toEqual(new Disk().load())
  })

  test('rejects the storage of a larger cluster', async () => {
    await using world = await World.of([ID, 'b', 'c'])
    await world.at(ID).node.close()
    await expect(startAlone(world.at(ID).storage.disk)).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
      message: expect.stringContaining('with the members b, c, default'),
    })
  })

  test('rejects the storage of a joining node that has a term but no entry', async () => {
    await using world = await World.of(['b'])
    world.loses = ({ type }) => type === 'append-entries'
    const { node, storage } = await world.start(ID, { contacts: [peer('b')] })
    watchOutcome(world.at('b').node.addMember(peer(ID)))
    await world.tick(3)
    await node.close()
    expect(storage.disk.load()).toMatchObject({ lastIndex: 0, hardState: { term: 2 } })
    await expect(startAlone(storage.disk)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  })

  test("rejects another node's storage, and names its own id", async () => {
    await using world = await World.of(['a'])
    await world.at('a').node.close()
    await expect(startAlone(world.at('a').storage.disk)).rejects.toThrow(
      /belongs to node a.*without a transport has the id default/,
    )
  })

  test('rejects new members, so that it can start again', async () => {
    const disk = await usedDisk()
    const node = await startAlone(disk)
    for (const change of [
      () => node.addMember(peer('b')),
      () => node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: '' } }]),
      () => node.replaceMember({ old: ID, replacement: peer('b') }),
    ])
      await expect(change()).rejects.toMatchObject({
        code: 'MEMBERSHIP_CHANGE_REFUSED',
        message: expect.stringContaining("id: 'default', transport and the address option"),
      })
    await node.close()
    await using restarted = await startAlone(disk)
    expect(restarted.status().membership.peers).toHaveLength(1)
  })
})

describe('a sole member that restarts with a transport', () => {
  const probing = { isRunningAt: async () => false }

  test('can add a member if it has an address', async () => {
    await using world = new World()
    world.transportTraits = probing
    const { node } = await world.start(ID, { address: ID }, await usedDisk())
    const { machine } = await world.start('b', { contacts: [peer(ID)] })
    const adding = watchOutcome(node.addMember(peer('b')))
    await world.tick(10)
    expect(adding.value()?.voters).toHaveLength(2)
    expect(machine.state).toEqual(['x'])
  })

  test('rejects a new member that could not reply to it', async () => {
    await using world = new World()
    world.transportTraits = probing
    const { node } = await world.start(ID, {}, await usedDisk())
    await expect(node.addMember(peer('b'))).rejects.toThrow('with the address option')
    expect(node.status().membership.learners).toEqual([])
  })

  test('can add a member without an address if its transport routes by id', async () => {
    await using world = new World()
    const { node } = await world.start(ID, {}, await usedDisk())
    await world.start('b', { contacts: [peer(ID)] })
    const adding = watchOutcome(node.addMember(peer('b')))
    await world.tick(10)
    expect(adding.value()?.voters).toHaveLength(2)
  })

  test('accepts a membership that lists only itself', async () => {
    await using world = new World()
    const { machine } = await world.start(ID, { membership: voters(ID) }, await usedDisk())
    expect(machine.state).toEqual(['x'])
  })

  test.each([[['b']], [['b', 'c']]])(
    'rejects a membership that lists it with %j',
    async (others) => {
      await using world = new World()
      const membership = voters(ID, ...others)
      await expect(world.start(ID, { membership }, await usedDisk())).rejects.toMatchObject({
        code: 'WRONG_STORAGE',
        message: expect.stringContaining('has run alone'),
      })
    },
  )
})
