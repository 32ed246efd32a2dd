import { eventually, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { type ClusterOptions, inProcessNetwork } from '../src/index.ts'
import { resolveSettings } from '../src/options.ts'
import { closeAll, Machine, startAll, votersAt } from './machines.ts'

const ONCE = { bootstrap: 'once' } as const

function createMachines(addresses: string): [Machine, ...Machine[]] {
  const network = inProcessNetwork(memoryNetwork({ environment: virtualTime() }))
  const options = { network, founders: addresses.split(''), bootstrap: 'never' } as const
  return addresses.split('').map((address) => new Machine(address, options)) as [
    Machine,
    ...Machine[],
  ]
}

test.each(scaled(['a', 'ab'], ['a', 'ab', 'abcde']))(
  'the empty initial members %s wait for the bootstrap step, and then all vote',
  async (addresses) => {
    const [first, ...others] = createMachines(addresses)
    const joined = startAll(others)
    const kill = first.startWaiting()
    await eventually(() => expect(first.warnings).toContain('run the bootstrap step here'))
    expect(first.warnings).toContain('Stop a member before you mount its volume')
    await kill()

    await (await first.start(ONCE)).close()
    await expect(first.start(ONCE)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
    await Promise.all([first.start(), joined])
    expect(votersAt(first)).toBe(addresses)
  },
)

test('the bootstrap step on a wiped member creates no second cluster while the others are down', async () => {
  const [first, ...others] = createMachines('abc')
  await Promise.all([first.start(ONCE), startAll(others)])
  await closeAll([first, ...others])
  first.wipe()

  const started = first.start(ONCE)
  await eventually(() => expect(first.warnings).toContain('waiting for all founders'))
  await Promise.all([started, startAll(others)])
  await eventually(() => expect(votersAt(first)).toBe('abc'))
  expect(first.events.filter(({ type }) => type === 'founded')).toHaveLength(1)
})

test.each([
  [{ bootstrap: false }, "must be 'auto', 'never' or 'once'"],
  [{ bootstrap: 'never' }, 'requires the address'],
  [{ ...ONCE, address: 'a', join: 'b' }, 'requires founders'],
  [{ ...ONCE, address: 'b', founders: ['b', 'a'] }, 'bootstrap the cluster on a,'],
])('the options %j are rejected', (options, message) => {
  expect(() => resolveSettings({ location: 'data', ...options } as ClusterOptions)).toThrow(message)
})
