import { expect, test } from 'vitest'
import { awaitReplay } from '../../src/node/await-replay.ts'
import { text } from '../support/messages.ts'
import { ListMachine, watchOutcome, World } from '../support/world.ts'

/** Closes follower b gracefully, and restarts it in isolation with a blocked state machine. */
async function replaying(): Promise<World> {
  const world = await World.of(['a', 'b', 'c'], { handOver: true })
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(1)
  world.isolate('b')
  watchOutcome(world.at('b').node.close())
  await world.settle()
  const stateMachine = Object.assign(new ListMachine(), { isAsync: true })
  stateMachine.applies.isShut = true
  await world.restart('b', { stateMachine })
  return world
}

test.each([{ maxLagMs: Infinity }, { atLeast: 0 }])(
  'a local read after a restart waits for everything that was applied before (%o)',
  async (consistency) => {
    await using world = await replaying()
    const { node, machine } = world.at('b')
    const read = watchOutcome(node.read({ consistency }).then(() => [...machine.state]))
    await world.tick(1)
    machine.applies.open()
    await world.settle()
    expect(read.value()).toEqual(['x'])
  },
)

test('awaitReplay outlasts the request timeout', async () => {
  await using world = await replaying()
  const replayed = watchOutcome(awaitReplay(world.at('b').node, {}))
  await world.tick(80)
  expect(replayed.state()).toBe('waiting')
  world.at('b').machine.applies.open()
  await world.settle()
  expect(replayed.state()).toBe('done')
})
