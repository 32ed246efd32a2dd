/** Tests for `syncPoint` and `saveSyncPoint`. They pass if the state machine omits that method. */
import type { StateMachine } from '../contracts/state-machine.ts'
import { abandonSnapshot, type ApplyBench, applyEach, snapshotOf, stream } from './applying.ts'
import { check, checkEqual, collect, type TestFunction } from './check.ts'

type Reopen<Machine> = (machine: Machine) => Machine | Promise<Machine>

/** A real sync point is long if many members were removed, and node ids can be any text. */
const SYNC_POINT = JSON.stringify({ node: "ä'\\😀", padding: 'x'.repeat(100_000) })

export function syncPointTests<Machine extends StateMachine>(
  test: TestFunction,
  bench: ApplyBench<Machine>,
  outages: Readonly<Record<'restart' | 'power failure', Reopen<Machine> | undefined>>,
): void {
  const { commands, half } = bench
  const ifSynced = (name: string, run: (machine: Machine) => Promise<void>): void =>
    test(name, async () => {
      const machine = await bench.after(0)
      if (machine.saveSyncPoint !== undefined) await run(machine)
    })

  /** Continues like a node whose log was compacted up to `half`, and has all later commands. */
  async function checkRecovery(machine: Machine): Promise<void> {
    check(machine.syncPoint === SYNC_POINT, 'syncPoint is not the value that was last saved')
    await applyEach(machine, commands.slice(Math.max(half, machine.durableIndex)))
    await bench.checkEquivalent(machine, await bench.after(commands.length), commands.length)
  }

  ifSynced('syncPoint is null for a new state machine', async (machine) => {
    checkEqual(machine.syncPoint ?? null, null, 'the sync point')
    check(outages.restart !== undefined, 'pass reopen to test a state machine with saveSyncPoint')
  })

  for (const [outage, reopen] of Object.entries(outages)) {
    if (reopen === undefined) continue

    ifSynced(`a sync point and the commands before it survive a ${outage}`, async (machine) => {
      await machine.saveSyncPoint?.('an earlier sync point')
      await applyEach(machine, commands.slice(0, half))
      await machine.saveSyncPoint?.(SYNC_POINT)
      await applyEach(machine, commands.slice(half))
      await checkRecovery(await reopen(machine))
    })

    ifSynced(
      `commands applied during a snapshot are recovered after a ${outage}`,
      async (machine) => {
        await applyEach(machine, commands.slice(0, half))
        await machine.saveSyncPoint?.(SYNC_POINT)
        await abandonSnapshot(machine, commands.slice(half))
        await checkRecovery(await reopen(machine))
      },
    )

    ifSynced(`a restore that a ${outage} interrupted can be repeated`, async (machine) => {
      const snapshot = await collect(await snapshotOf(await bench.after(half)))
      async function* interrupted(): AsyncGenerator<Uint8Array> {
        yield snapshot.subarray(0, snapshot.length >> 1)
        throw new Error('the node was stopped')
      }
      await applyEach(machine, commands.slice(0, 2))
      await Promise.allSettled([machine.restore(interrupted())])
      const restarted = await reopen(machine)
      await restarted.restore(stream([snapshot]))
      await restarted.saveSyncPoint?.(SYNC_POINT)
      await checkRecovery(await reopen(restarted))
    })
  }
}
