import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { ListMachine, World } from '../support/world.ts'

test('no snapshot is taken until canSnapshot() returns true', async () => {
  const stateMachine = Object.assign(new ListMachine(), {
    canSnapshot: (): boolean => stateMachine.state.includes('y'),
  })
  await using world = await World.of(['a'], { stateMachine, snapshotEntries: 1 })
  const { node } = world.at('a')
  await Promise.all([node.propose(text('x')), world.settle()])
  await Promise.all([
    expect(node.snapshot()).rejects.toMatchObject({ code: 'UNAVAILABLE' }),
    world.settle(),
  ])
  expect(node.status().snapshotIndex).toBe(0)

  const [{ index }] = await Promise.all([node.propose(text('y')), world.settle()])
  expect(node.status().snapshotIndex).toBe(index)
})

test('no commands are applied between prepareSnapshot and snapshot', async () => {
  let finish: (() => void) | undefined
  const stateMachine = Object.assign(new ListMachine(), {
    prepareSnapshot: () => (finish ? undefined : new Promise<void>((done) => (finish = done))),
  })
  await using world = await World.of(['a'], { stateMachine })
  const { node } = world.at('a')
  const [{ index }] = await Promise.all([node.propose(text('x')), world.settle()])
  const [snapshot, later] = [node.snapshot(), node.propose(text('y'))]
  await world.settle()
  expect(node.status()).toMatchObject({ snapshotIndex: 0, appliedIndex: index })

  finish!()
  await Promise.all([snapshot, later, world.settle()])
  expect(node.status()).toMatchObject({ snapshotIndex: index, appliedIndex: index + 1 })
})
