import { describe, expect, test, vi } from 'vitest'
import type { AppendBatch, Storage } from '../../src/contracts/storage.ts'
import { WriteQueue } from '../../src/node/write-queue.ts'
import { text } from '../support/messages.ts'
import { Gate, macrotask, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

test.each([
  ['synchronous', ['delivered', 'written']],
  ['asynchronous', ['written', 'delivered']],
])('if the storage is %s, a new entry is %j', async (kind, expected) => {
  await using world = await World.of(ids)
  const { node, storage } = world.at('a')
  const steps: string[] = []
  const append = (batch: AppendBatch) => {
    steps.push('written')
    storage.disk.append(batch)
    return kind === 'synchronous' ? undefined : Promise.resolve()
  }
  Object.assign(storage, { append })
  world.loses = ({ type, to }) => {
    if (type === 'append-entries' && to === 'b') steps.push('delivered')
    return to === 'c'
  }
  await Promise.all([node.propose(text('first')), world.settle()])
  steps.length = 0
  await Promise.all([node.propose(text('second')), world.settle()])
  expect(steps).toEqual(expected)
})

test('compactions that wait for a write are combined into the latest one', async () => {
  const compacted: number[] = []
  const compact: Storage['compact'] = async ({ index }) => void compacted.push(index)
  const writes = new WriteQueue({ compact } as Storage, () => {})
  const gate = Object.assign(new Gate(), { isShut: true })
  writes.add(() => gate.pass())
  for (const index of [3, 5]) writes.compact({ term: 2, index })
  await macrotask()
  expect(compacted).toEqual([])
  gate.open()
  await macrotask()
  writes.compact({ term: 2, index: 8 })
  expect(compacted).toEqual([5, 8])
})

describe('the commit index', () => {
  async function write(world: World): Promise<void> {
    await Promise.all([world.at('a').node.propose(text('x')), world.settle()])
  }

  /** Returns a function that counts each member's writes from now on. */
  async function countWrites(world: World): Promise<() => number[]> {
    await world.tick(30)
    const spies = ids.map((id) => vi.spyOn(world.at(id).storage, 'append'))
    return () => spies.map(({ mock }) => mock.calls.length)
  }

  test('is saved once, after two election timeouts without a write', async () => {
    await using world = await World.of(ids)
    const writes = await countWrites(world)
    await write(world)
    await world.tick(19)
    expect(writes()).toEqual([1, 1, 1])
    await world.tick()
    for (const { storage, node } of world.members.values())
      expect(storage.disk.hardState.commitIndex).toBe(node.status().lastIndex)
    await world.tick(100)
    expect(writes()).toEqual([2, 2, 2])
  })

  test('needs no write of its own under a steady load', async () => {
    await using world = await World.of(ids)
    const writes = await countWrites(world)
    for (let count = 0; count < 5; count++) {
      await write(world)
      await world.tick(15)
    }
    expect(writes()).toEqual([5, 5, 5])
  })

  test('is saved again if it was written together with the last entries', async () => {
    await using world = await World.of(ids)
    const writes = await countWrites(world)
    world.isolate('c')
    await write(world)
    world.heal()
    await world.tick(5)
    const { node, storage } = world.at('c')
    expect([writes()[2], storage.disk.hardState.commitIndex]).toEqual([1, node.status().lastIndex])
    await world.tick(100)
    expect(writes()[2]).toBe(2)
  })

  test('is not saved ahead of an entry whose write hangs', async () => {
    await using world = await World.of(ids)
    const writes = await countWrites(world)
    world.at('c').storage.appends.isShut = true
    await write(world)
    await write(world)
    await world.tick(50)
    world.at('c').storage.appends.open()
    await world.settle()
    expect(writes()[2]).toBe(2)
  })
})
