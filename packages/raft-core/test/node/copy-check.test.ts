import { expect, test, vi } from 'vitest'
import { watchOutcome, World } from '../support/world.ts'

const isRunningAt = async (address: string) => address === 'at-a'

test.each([{}, { address: 'new-a' }])(
  'a copy of a running member contacts no peer (%o)',
  async (options) => {
    await using world = await World.of(['a', 'b', 'c'])
    world.transportTraits = { isRunningAt }
    const setPeers = vi.spyOn(world.peers, 'set')
    await expect(world.restart('a', options)).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
      runningAt: 'at-a',
    })
    expect(setPeers).not.toHaveBeenCalled()
    await world.restart('b')
    expect(setPeers).toHaveBeenCalled()
  },
)

test('a copy of a member without peers starts, because it cannot affect the original', async () => {
  await using world = await World.of(['a'])
  world.transportTraits = { isRunningAt }
  const { node } = await world.restart('a')
  expect(node.status().membership.voters).toEqual(['a'])
})

const at = (id: string, address = `at-${id}`) => ({ id, address })
const staged = (ids: string) => Array.from(ids, (id) => at(id, `new-${id}`))

test.each([
  ['unchanged options', false, { membership: [at('a'), at('b'), at('c')], address: 'at-a' }],
  ['no addresses', false, { address: '', contacts: [at('b', ''), at('c', '')] }],
  ['the new address of one peer', false, { contacts: [at('b'), ...staged('c')] }],
  ['its own former address in the initial list', false, { membership: staged('a') }],
  ['outdated initial members', false, { membership: staged('abc'), contacts: [at('b')] }],
  ['the stored address of a peer', true, { address: 'at-b' }],
  ['a new address', true, { address: 'new-a', contacts: [at('b')] }],
  ['new addresses in membership', true, { membership: staged('abc') }],
  ['new addresses in contacts', true, { membership: [at('b')], contacts: staged('b') }],
  [
    'its stored address, and peers that have moved',
    false,
    { address: 'at-a', contacts: staged('bc') },
  ],
  [
    'an initial list whose other members have moved',
    false,
    { membership: [at('a'), ...staged('b')] },
  ],
])('a duplicate with %s stays rejected: %s', async (_, isStored, options) => {
  await using world = await World.of(['a', 'b', 'c'])
  world.transportTraits = { isRunningAt }
  const advice = isStored ? 'marked as rejected' : 'its previous process has not exited yet'
  await expect(world.restart('a', options)).rejects.toMatchObject({
    message: expect.stringContaining(advice),
    runningAt: 'at-a',
    reason: isStored ? 'copy' : 'already-running',
  })
  world.transportTraits = {}
  const [{ status }] = await Promise.allSettled([world.restart('a', options)])
  expect(status).toBe(isStored ? 'rejected' : 'fulfilled')
})

test.each([
  [{}, true],
  [{ membership: [at('a'), at('b'), at('c'), at('removed')], address: 'at-a' }, true],
  [{ membership: staged('a'), address: 'at-a', contacts: [at('b', '')] }, true],
  [{ address: 'new-a' }, false],
  [{ membership: staged('a') }, false],
  [{ address: 'at-a', contacts: staged('b') }, false],
])('with the options %j, the check is best-effort: %s', async (options, isBestEffort) => {
  await using world = await World.of(['a', 'b', 'c'])
  const probe = vi.fn<() => Promise<boolean>>(async () => false)
  world.transportTraits = { isRunningAt: probe }
  await world.restart('a', options)
  expect(probe.mock.calls).toEqual([['at-a', { isBestEffort }]])
})

test('a node warns and starts after ten seconds if isRunningAt hangs', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  world.transportTraits = { isRunningAt: () => new Promise(() => {}) }
  const starting = watchOutcome(world.restart('a'))
  await world.settle()
  expect(world.timers('a')).toEqual([100])
  await world.tick(99, ['a'])
  expect(starting.state()).toBe('waiting')
  await world.tick(1, ['a'])
  expect(world.at('a').warnings).toEqual([expect.stringContaining('not settle within 10000 ms')])
})

test('an abort ends the wait for isRunningAt, and leaves no timer', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  world.transportTraits = { isRunningAt: () => new Promise(() => {}) }
  const abort = new AbortController()
  const starting = watchOutcome(world.restart('a', { signal: abort.signal }))
  await world.settle()
  abort.abort()
  await world.settle()
  expect([starting.error(), world.timers('a')]).toEqual([abort.signal.reason, []])
})
