import { createRandom } from '@coracle/simulator/internal'
import { expect, test } from 'vitest'
import { SimulatedHost } from '../src/harness/host.ts'
import { Invariants, type Service } from '../src/harness/invariants.ts'
import { HostWorld } from '../src/harness/world.ts'

type Host = SimulatedHost<true>

interface Scene {
  readonly world: HostWorld
  readonly invariants: Invariants<Host>
  readonly hosts: readonly [Host, Host, Host]
  /** The service's data, which a script can corrupt. */
  readonly applied: number[]
}

/** Runs a script against a service that shares one array. Returns the violated invariant, if any. */
async function violationOf(
  script: (scene: Scene) => Promise<unknown>,
  overrides: Partial<Service<Host>> = {},
): Promise<string | undefined> {
  const world = new HostWorld(createRandom('invariants'), 0, { tickMs: 10, electionMs: 100 })
  const start = (address: string): Host => {
    const host: Host = new SimulatedHost(world, address)
    host.launch({ main: (_, ready) => new Promise(() => ready(true)), exited() {} })
    return host
  }
  const hosts = [start('a'), start('b'), start('c')] as const
  const applied: number[] = []
  const invariants = new Invariants<Host>(world, {
    hosts: () => hosts,
    leaderView: () => null,
    write: async (_, write) => applied.push(write) > 0,
    read: async () => [...applied],
    ...overrides,
  })
  const work = script({ world, invariants, hosts, applied })
  return (await world.run(work, { seed: 1, plan: {} })).violation?.property
}

test('a write that is lost at the end of a run is detected', async () => {
  const violation = await violationOf(async ({ invariants, hosts, applied }) => {
    await invariants.write(hosts[0])
    applied.pop()
  })
  expect(violation).toBe('no lost write')
})

test('a write that is missing for a while is detected without a read by the scenario', async () => {
  const violation = await violationOf(async ({ world, invariants, hosts, applied }) => {
    await invariants.write(hosts[0])
    const missing = applied.splice(0)
    await world.sleepTimeouts(7)
    applied.push(...missing)
  })
  expect(violation).toBe('no lost write')
})

test('a write that is acknowledged after its client gave up must not be lost', async () => {
  let respond: (isAcknowledged: boolean) => void = () => {}
  const late = new Promise<boolean>((resolve) => (respond = resolve))
  const violation = await violationOf(
    async ({ world, invariants, hosts }) => {
      expect(await invariants.write(hosts[0])).toBe(false)
      respond(true)
      await world.sleepTimeouts(1)
      await invariants.read(hosts[0])
      await invariants.finish([])
    },
    { write: () => late },
  )
  expect(violation).toBe('no lost write')
})

test.each([
  { kept: [], expected: undefined },
  { kept: [1], expected: 'no lost write' },
])('a confirmed loss excuses only the writes outside $kept', async ({ kept, expected }) => {
  const violation = await violationOf(async ({ invariants, hosts, applied }) => {
    await invariants.write(hosts[0])
    invariants.confirmLoss(kept)
    applied.pop()
  })
  expect(violation).toBe(expected)
})

test.each([
  { partitioned: 'b', expected: undefined },
  { partitioned: 'c', expected: 'one cluster' },
])(
  'a and b may lead two clusters only after a partition between them (a and $partitioned)',
  async ({ partitioned, expected }) => {
    const violation = await violationOf(
      async ({ world }) => {
        world.network.partition('a', partitioned)
        await world.sleepTimeouts(1)
        world.network.heal()
      },
      {
        leaderView: ({ address, world }) =>
          address === 'c' || world.clock.now === 0
            ? null
            : { id: address, clusterId: address, membership: { removed: [] } },
      },
    )
    expect(violation).toBe(expected)
  },
)

test.each([
  { name: 'one process', second: 0, service: {}, expected: 'call order' },
  { name: 'two processes', second: 1, service: {}, expected: undefined },
  { name: 'opted out', second: 0, service: { unorderedBecause: 'test' }, expected: undefined },
])('call order is checked per process ($name)', async ({ second, service, expected }) => {
  const violation = await violationOf(async ({ invariants, hosts, applied }) => {
    await Promise.all([invariants.write(hosts[0]), invariants.write(hosts[second]!)])
    applied.reverse()
  }, service)
  expect(violation).toBe(expected)
})
