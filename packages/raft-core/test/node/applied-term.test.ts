import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

/** Makes b the leader in the next term, and commits `count` commands. Returns the new term. */
async function changeLeader(world: World, count: number): Promise<number> {
  watchOutcome(world.at('a').node.transferLeadership('b'))
  await world.tick(1)
  const { node } = world.at('b')
  for (let i = 0; i < count; i++) watchOutcome(node.propose(text(`${i}`)))
  await world.tick(1)
  expect(node.status().role).toBe('leader')
  return node.status().term
}

test('appliedTerm stays behind the term until an entry of the new leader is applied', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  const { node, machine } = world.at('c')
  const before = node.status().term
  machine.isAsync = true
  machine.applies.isShut = true
  watchOutcome(world.at('a').node.propose(text('blocks c')))
  await world.tick(1)
  const term = await changeLeader(world, 1)
  expect(node.status()).toMatchObject({ term, appliedTerm: before })
  machine.applies.open()
  await world.settle()
  expect(node.status().appliedTerm).toBe(term)
})

test('while a command is applied, appliedTerm is the term of that command', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  const { node, machine, events } = world.at('c')
  const apply = machine.apply.bind(machine)
  const seen: (number | undefined)[] = []
  machine.apply = (commands) => {
    seen.push(...commands.map(() => node.status().appliedTerm))
    return apply(commands)
  }
  const { term: before, appliedIndex } = node.status()
  // The member receives the entries of both terms together.
  world.isolate('c')
  watchOutcome(world.at('a').node.propose(text('old term')))
  await world.tick(1)
  const term = await changeLeader(world, 1)
  world.heal()
  await world.tick(5)
  expect(seen).toEqual([before, term])
  const batchEnds = events.flatMap((event) => (event.type === 'entries-applied' ? event.index : []))
  expect(batchEnds.slice(-3)).toEqual([appliedIndex + 1, appliedIndex + 2, appliedIndex + 3])
})

test('appliedTerm advances when a received snapshot is restored, and survives a restart', async () => {
  await using world = await World.of(['a', 'b', 'c'], { snapshotEntries: 5, keepEntries: 0 })
  const { node, storage } = world.at('c')
  const before = node.status().term
  world.isolate('c')
  const term = await changeLeader(world, 12)
  storage.snapshotReads.isShut = true
  world.heal()
  await world.tick(5)
  const { snapshotIndex, appliedIndex } = node.status()
  expect(snapshotIndex).toBe(world.at('b').node.status().lastIndex)
  expect(appliedIndex).toBeLessThan(snapshotIndex)
  expect(node.status()).toMatchObject({ term, appliedTerm: before })
  storage.snapshotReads.open()
  await world.settle()
  expect(node.status().appliedTerm).toBe(term)
  world.isolate('c')
  const restarted = await world.restart('c')
  expect(restarted.node.status()).toMatchObject({ appliedIndex: snapshotIndex, appliedTerm: term })
})
