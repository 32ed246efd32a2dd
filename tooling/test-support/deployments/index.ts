/** Tests documented operational procedures with real directories and timers. */
import { buffer } from 'node:stream/consumers'
import { eventually, freeAddresses, until } from '../index.ts'
import { expect, test } from 'vitest'
import { Fleet } from './fleet.ts'
import type { Product } from './product.ts'

/**
 * Registers the deployment tests. Each test verifies the data on every member before and after
 * running its scenario.
 */
export function testDeployments<Network>(product: Product<Network>): void {
  type Steps = (fleet: Fleet) => Promise<void>
  const deploy = (name: string, sizes: number[], steps: Steps): void => {
    const run = async (size: number, sockets?: string[]): Promise<void> => {
      await using fleet = new Fleet(product, size, sockets)
      await fleet.start(fleet.addresses)
      await fleet.check()
      await steps(fleet)
      await fleet.check()
    }
    test.concurrent.for(sizes)(`${name} (cluster size %i)`, (size) => run(size))
    // Threads are slow to start, so only the nightly run covers every size. These tests are
    // CPU-bound, and would time out on a small machine if they ran concurrently.
    test.for(process.env['CORACLE_ALL_SIZES'] ? sizes : [3])(
      `${name} (cluster size %i, worker threads)`,
      async (size) => run(size, (await freeAddresses(2 * size)).sort()),
    )
  }

  deploy('survives a rolling restart with writes in flight', [1, 3, 5], async (fleet) => {
    await using _ = fleet.load()
    for (const address of fleet.addresses) {
      const service = fleet.at(address)
      const burst = (): Promise<void>[] => Array.from({ length: 20 }, () => fleet.attempt(service))
      await Promise.all([...burst(), fleet.stop([address]), ...burst()])
      await fleet.start([address])
    }
  })

  deploy(
    'restarts with only the initial members after a full shutdown',
    [1, 3, 5],
    async (fleet) => {
      await expectVoters(fleet, fleet.founders)
      await fleet.stop(fleet.addresses)
      await fleet.start(fleet.founders)
    },
  )

  deploy(
    'replaces every machine, whether the old member stops first or last',
    [1, 3, 5],
    async (fleet) => {
      await using _ = fleet.load()
      for (const [at, old] of fleet.addresses.entries()) {
        if (at % 2 === 1) await fleet.stop([old])
        await fleet.start(fleet.spares.slice(at, at + 1), { join: [...fleet.running.keys()] })
        await fleet.stop([old])
        await fleet.wipe([old])
      }
      const voters = fleet.founders.map(() => expect.toBeOneOf(fleet.spares))
      await expectVoters(fleet, voters)
    },
  )

  deploy('restores a backup with a higher term', [1, 3, 5], async (fleet) => {
    const { addresses } = fleet
    const backup = await buffer(fleet.at(fleet.last).member.backup())
    // Restart the cluster and write to it, so that its Raft term and data are newer than those in
    // the backup.
    await fleet.stop(addresses)
    await fleet.start(addresses)
    await eventually(() => fleet.at(fleet.first).write('late'))
    const term = await fleet.fetchTerm()
    await fleet.stop(addresses)
    await fleet.wipe(addresses)
    await product.restore(backup, fleet.locate(fleet.first))
    await fleet.start(addresses)
    expect(await fleet.fetchTerm()).toBeGreaterThan(term)
    expect(await fleet.at(fleet.first).readAll()).not.toContain('late')
  })

  deploy(
    'reports and excludes a member that was not wiped before a restore',
    [3, 5],
    async (fleet) => {
      const { last: forgotten, others } = fleet
      const backup = await buffer(fleet.at(forgotten).member.backup())
      await fleet.stop(fleet.addresses)
      await fleet.wipe(others)
      await product.restore(backup, fleet.locate(fleet.first))
      // The member that still has its old data must not start. Its startup either fails, or hangs
      // until the test aborts it.
      const refused = expect(fleet.start([forgotten])).rejects.toThrow(/aside|abort/)
      const joined = fleet.start(others.slice(1))
      // Directories and sockets open in any order, so the restored member may also detect the conflict.
      // It must then be restarted once the conflict is resolved.
      const restored = fleet.start([fleet.first]).catch((error: unknown) => error)
      await until(`${forgotten} is named`, () =>
        fleet.messages.some((message) => message.includes(forgotten) && message.includes('aside')),
      )
      await Promise.all([fleet.stop([forgotten]), refused])
      await fleet.wipe([forgotten])
      const retry = async (error: unknown): Promise<void> => {
        if (error === undefined) return
        expect(error).toMatchObject({ code: 'WRONG_STORAGE', reason: 'other-cluster' })
        await fleet.start([fleet.first])
      }
      await Promise.all([fleet.start([forgotten]), joined, restored.then(retry)])
    },
  )

  // In the five-machine case, the surviving member is not one of the initial members. It must
  // therefore be started before the wiped machines.
  deploy('recovers from a single surviving member', [1, 3, 5], async (fleet) => {
    const { last: survivor, others: lost } = fleet
    const term = await fleet.fetchTerm()
    await fleet.stop(fleet.addresses)
    await fleet.wipe(lost)
    await product.recover(fleet.locate(survivor))
    await fleet.start([survivor])
    await fleet.start(lost)
    expect(await fleet.fetchTerm()).toBeGreaterThan(term)
    await expectVoters(fleet, fleet.founders)
  })
}

function expectVoters(fleet: Fleet, expected: readonly unknown[]): Promise<void> {
  return eventually(() => {
    for (const { member } of fleet.running.values()) {
      const voters = member.health().members.filter(({ role }) => role !== 'learner')
      expect(voters.map(({ address = '' }) => address).sort()).toEqual(expected)
    }
  })
}
