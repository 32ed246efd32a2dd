import { expect, test } from 'vitest'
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
