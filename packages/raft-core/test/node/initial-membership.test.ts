import { describe, expect, test } from 'vitest'
import { bootstrapMembership } from '../../src/types.ts'
import { text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const moved = bootstrapMembership(['a', 'b', 'c'].map((id) => ({ id, address: `new-${id}` })))

describe('the membership option after a restart', () => {
  test.each([
    ['an added member', voters('a', 'b', 'c', 'd'), /ignores the membership .* addMember/],
    ['an omitted member', voters('a'), /stored membership is a at at-a, b at at-b, c at at-c/],
    ['new addresses', moved, /set address and contacts/],
  ])('causes one warning if it has %s', async (_, membership, warning) => {
    await using world = await World.of(['a', 'b', 'c'])
    const { warnings, node } = await world.restart('a', { membership })
    expect(warnings).toEqual([expect.stringMatching(warning)])
    expect(node.status().membership).toEqual(voters('a', 'b', 'c'))
  })

  test('causes no warning about addresses if the address option is set', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const { warnings } = await world.restart('a', { membership: moved, address: 'new-a' })
    expect(warnings).toEqual([])
  })

  test.each([0, 2])(
    'may be the initial or the current list (snapshotEntries: %i)',
    async (snapshotEntries) => {
      await using world = await World.of(['a', 'b', 'c'], { snapshotEntries, keepEntries: 0 })
      watchOutcome(world.at('a').node.changeMembership([{ type: 'remove', id: 'c' }]))
      await world.tick(3)
      for (const word of ['x', 'y']) watchOutcome(world.at('a').node.propose(text(word)))
      await world.tick(3)
      for (const membership of [voters('a', 'b', 'c'), voters('a', 'b')])
        expect((await world.restart('a', { membership })).warnings).toEqual([])
    },
  )
})

test.each([
  [{ membership: voters('x', 'y') }, [expect.stringContaining('a is not in membership')]],
  [{}, [expect.stringContaining('has no membership, contacts or stored data')]],
  [{ contacts: voters('x').peers }, []],
])(
  'a new node warns if it cannot bootstrap and has no contacts (%#)',
  async (options, expected) => {
    await using world = new World()
    expect((await world.start('a', options)).warnings).toEqual(expected)
  },
)

test('a list of peers is the membership in which all of them vote', async () => {
  const membership = ['b', 'a'].map((id) => ({ id, address: `at-${id}` }))
  await using world = await World.of(['a', 'b'], { membership })
  const { node, warnings } = await world.restart('a', { membership })
  expect([node.status().membership, warnings]).toEqual([voters('a', 'b'), []])
  await expect(world.start('c', { membership: ['c'] as never })).rejects.toThrow('membership[0]')
})
