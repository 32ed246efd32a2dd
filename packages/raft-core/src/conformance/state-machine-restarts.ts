/** Tests for `durableIndex`. */
import type { StateMachine } from '../contracts/state-machine.ts'
import { ORIGIN } from '../types.ts'
import { type ApplyBench, applyEach, applyIfKnown, snapshotOf, stream } from './applying.ts'
import { check, collect, type TestFunction } from './check.ts'

export function restartTests<Machine extends StateMachine>(
  test: TestFunction,
  bench: ApplyBench<Machine>,
  reopen: (machine: Machine) => Machine | Promise<Machine>,
): void {
  const { half } = bench
  // Indexes have gaps, as in a log that also contains no-op and membership entries.
  const log = bench.commands.map((command, at) => ({ ...command, index: 3 + at + (at >> 2) }))
  const positionAfter = (count: number) => log[count - 1] ?? ORIGIN

  async function after(count: number): Promise<Machine> {
    const machine = await bench.after(0)
    for (let at = 0; at < count; at += 3)
      await machine.apply(log.slice(at, Math.min(at + 3, count)))
    return machine
  }

  const snapshotAfter = async (count: number): Promise<Uint8Array> =>
    collect(await snapshotOf(await after(count)))

  /**
   * Simulates a node restart. `count` is the number of committed commands, and `compacted` is the
   * number included in the snapshot.
   */
  async function restart(previous: Machine, count: number, compacted = 0): Promise<Machine> {
    const machine = await reopen(previous)
    const durableIndex = machine.durableIndex ?? 0
    const { index } = positionAfter(count)
    check(
      Number.isSafeInteger(durableIndex) && durableIndex >= 0 && durableIndex <= index,
      `durableIndex must be an integer from 0 to ${index}, not the ${typeof durableIndex} ${durableIndex}`,
    )
    if (durableIndex < positionAfter(compacted).index)
      await machine.restore(stream([await snapshotAfter(compacted)]))
    const replayed = log.slice(compacted, count).filter(({ index }) => index > durableIndex)
    await applyEach(machine, replayed)
    return machine
  }

  async function checkState(machine: Machine, count: number): Promise<void> {
    await bench.checkEquivalent(machine, await after(count), count, positionAfter(count))
  }

  test('replaying the commands after durableIndex recovers the state', async () => {
    for (const count of [0, 1, half, log.length])
      await checkState(await restart(await after(count), count), count)
  })

  if (bench.unknownCommands.length > 0)
    test('durableIndex does not pass an unknown command', async () => {
      for (const data of bench.unknownCommands) {
        const machine = await after(half - 1)
        const unknown = { index: positionAfter(half).index + 1, term: 1, data }
        await applyIfKnown(machine, [...log.slice(half - 1, half), unknown])
        await checkState(await restart(machine, half), half)
      }
    })

  test('recovers the correct state when restarted after every command', async () => {
    let machine = await after(0)
    for (const [at, command] of log.entries()) {
      await machine.apply([command])
      machine = await restart(machine, at + 1)
    }
    await checkState(await restart(machine, log.length), log.length)
  })

  test('durableIndex is correct after a restore', async () => {
    for (const count of [half, half + 2]) {
      const machine = await after(2)
      await machine.restore(stream([await snapshotAfter(half)]))
      await applyEach(machine, log.slice(half, count))
      await checkState(await restart(machine, count, half), count)
    }
  })

  test("an interrupted restore does not advance durableIndex to the snapshot's index", async () => {
    const snapshot = await snapshotAfter(half)
    async function* interrupted(): AsyncGenerator<Uint8Array> {
      yield snapshot.subarray(0, snapshot.length >> 1)
      throw new Error('the node was stopped')
    }
    const machine = await after(2)
    // With sync points, the node repeats the restore whatever the index is.
    if (machine.saveSyncPoint !== undefined) return
    await Promise.allSettled([machine.restore(interrupted())])
    await checkState(await restart(machine, half, half), half)
  })
}
