import { checkOptionNames } from '../arguments/checks.ts'
import type { StateMachine } from '../contracts/state-machine.ts'
import { prefetchFirst } from '../node/snapshots/snapshot-stream.ts'
import { beginSnapshot } from '../state-machine/begin-snapshot.ts'
import {
  abandonSnapshot,
  type ApplyBench,
  applyBench,
  applyEach,
  applyTests,
  attachTests,
  snapshotOf,
  stream,
} from './applying.ts'
import { check, checkEqual, collect, type TestFunction } from './check.ts'
import { holdContinuations } from './held-continuations.ts'
import { checkReplication, REPLICATION_TEST } from './replication.ts'
import { restartTests } from './state-machine-restarts.ts'
import { syncPointTests } from './sync-points.ts'

/** Options for {@link stateMachineConformance}. */
export interface StateMachineConformance<Result> {
  /** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
  readonly test: TestFunction
  /** Creates an empty state machine. */
  readonly create: () => StateMachine<Result> | Promise<StateMachine<Result>>
  /**
   * At least twelve sample commands, which the suite applies in order. Choose commands whose
   * results depend on earlier commands, because the suite compares results to detect incorrect
   * state. Include some commands that fail. The suite fails if no command has an effect
   * on later results or on `observe`.
   */
  readonly commands: readonly Uint8Array[]
  /**
   * Commands that a later version might add, such as one with a new type. Enables the tests that the
   * state machine stops at them with an `UnknownCommandError`.
   */
  readonly unknownCommands?: readonly Uint8Array[]
  /**
   * Returns the contents of a state machine, so that the suite can compare two state machines
   * directly. May be async. If omitted, the suite compares only command results.
   */
  readonly observe?: (machine: StateMachine<Result>) => unknown
  /**
   * Simulates a restart by closing the state machine and returning a new instance on the same
   * persistent data. Enables the `durableIndex` tests. Omit this function for an in-memory state
   * machine.
   */
  readonly reopen?: (
    machine: StateMachine<Result>,
  ) => StateMachine<Result> | Promise<StateMachine<Result>>
  /**
   * Like `reopen`, but simulates a power failure, which discards writes that were not synced. Enables
   * the power failure tests of a state machine that implements `saveSyncPoint`.
   */
  readonly losePower?: (
    machine: StateMachine<Result>,
  ) => StateMachine<Result> | Promise<StateMachine<Result>>
}

/**
 * Registers conformance tests for each requirement of {@link StateMachine}.
 *
 * @example
 * stateMachineConformance({
 *   test,
 *   create: () => myStateMachine(),
 *   commands: Array.from({ length: 20 }, (_, i) => Buffer.from(`claim ${i % 9}`)),
 * })
 */
export function stateMachineConformance<Result>(suite: StateMachineConformance<Result>): void {
  checkOptionNames('stateMachineConformance', suite, [
    'test',
    'create',
    'commands',
    'unknownCommands',
    'observe',
    'reopen',
    'losePower',
  ])
  const { test, create, reopen, losePower } = suite
  const bench = applyBench(suite)
  test('durableIndex is 0 for a new state machine', async () => {
    checkEqual((await bench.after(0)).durableIndex ?? 0, 0, 'the durable index')
  })
  applyTests(test, bench)
  attachTests(test, bench, async () => create())
  hookTests(test, bench)
  snapshotTests(test, bench)
  restoreTests(test, bench)
  if (reopen !== undefined) restartTests(test, bench, reopen)
  syncPointTests(test, bench, { restart: reopen, 'power failure': losePower })
  test(REPLICATION_TEST, () =>
    checkReplication(
      {
        openMachine: (_, previous) =>
          previous && reopen ? reopen(previous as StateMachine<Result>) : create(),
      },
      bench,
    ),
  )
}

type Bench = ApplyBench<StateMachine>

/** The node calls `prepareSnapshot` until it returns undefined, and applies nothing in between. */
const MAX_PREPARATIONS = 1_000

function hookTests(test: TestFunction, bench: Bench): void {
  test('prepareSnapshot returns undefined once the state machine is ready', async () => {
    const machine = await bench.after(bench.half)
    for (let calls = 1; ; calls++) {
      const preparing = machine.prepareSnapshot?.()
      if (preparing === undefined) break
      check(calls < MAX_PREPARATIONS, 'prepareSnapshot always returns a promise')
      await preparing
    }
    await bench.checkEquivalent(machine, await bench.after(bench.half), bench.half)
  })

  test('a snapshot includes the changes made after an unused prepareSnapshot', async () => {
    const { commands, half } = bench
    const machine = await bench.after(0)
    await machine.prepareSnapshot?.()
    await applyEach(machine, commands.slice(0, half))
    const copy = await bench.after(0)
    await copy.prepareSnapshot?.()
    await copy.restore(await snapshotOf(machine))
    const second = await restored(bench, await snapshotOf(copy))
    await bench.checkEquivalent(second, await bench.after(half), half)
  })

  test('canSnapshot returns a boolean synchronously', async () => {
    const machine = await bench.after(bench.half)
    await machine.prepareSnapshot?.()
    if (machine.canSnapshot !== undefined)
      checkEqual(typeof machine.canSnapshot(), 'boolean', 'the type of the result')
  })
}

/** A late read only races with the next command, so one attempt would often miss it. */
const RACES = 40
/** In these first attempts, the command overtakes any read that needs another step in JavaScript. */
const HELD_RACES = 8

function snapshotTests(test: TestFunction, bench: Bench): void {
  const { commands, half } = bench

  test('a snapshot excludes commands applied after it was taken', async () => {
    const machine = await bench.after(half)
    const snapshot = await snapshotOf(machine)
    await applyEach(machine, commands.slice(half))
    await bench.checkEquivalent(await restored(bench, snapshot), await bench.after(half), half)
  })

  test('a snapshot captures the state before snapshot() returns', async () => {
    let copy = await bench.after(0)
    let machine = await bench.after(0)
    for (let race = 0; race < RACES; race++) {
      const at = race % commands.length
      if (at === 0 && race > 0) [machine, copy] = [await bench.after(0), await bench.after(0)]
      const next = commands.slice(at, at + 1)
      await machine.prepareSnapshot?.()
      const { value, release } = holdContinuations(() => {
        const { chunks, isLive } = beginSnapshot(machine)
        return { reading: prefetchFirst(chunks), isLive }
      })
      if (value.isLive || race >= HELD_RACES) release()
      if (value.isLive) return void (await collect(value.reading))
      const results = await machine.apply(next)
      release()
      await copy.restore(stream([await collect(value.reading)]))
      const late =
        'the snapshot includes a later command: start an asynchronous read in prepareSnapshot'
      check((copy.durableIndex ?? 0) <= at, late)
      checkEqual(await copy.apply(next), results, `${late}. The results`)
      checkEqual(await bench.observe(copy), await bench.observe(machine), `${late}. The states`)
    }
  })

  test('the chunks of a snapshot may be read while later commands are applied', async () => {
    const machine = await bench.after(half)
    const rest = commands.slice(half)
    const chunks: Uint8Array[] = []
    for await (const chunk of await snapshotOf(machine)) {
      chunks.push(chunk)
      await machine.apply(rest.splice(0, 1))
    }
    await applyEach(machine, rest)
    await bench.checkEquivalent(
      await restored(bench, stream(chunks)),
      await bench.after(half),
      half,
    )
    await bench.checkEquivalent(machine, await bench.after(commands.length), commands.length)
  })

  test('snapshot chunks are not modified after they are yielded', async () => {
    const machine = await bench.after(half)
    const kept: Uint8Array[] = []
    const copies: Uint8Array[] = []
    for await (const chunk of await snapshotOf(machine)) {
      kept.push(chunk)
      copies.push(new Uint8Array(chunk))
    }
    await applyEach(machine, commands.slice(half))
    checkEqual(kept, copies, 'the chunks')
  })

  test('snapshot() returns synchronously and does not change the state', async () => {
    const machine = await bench.after(half)
    await machine.prepareSnapshot?.()
    const snapshot = machine.snapshot()
    check(Symbol.asyncIterator in snapshot, 'snapshot must not return a promise')
    await bench.checkEquivalent(machine, await bench.after(half), half)
  })

  test('the state machine keeps working if a snapshot is not read to the end', async () => {
    const machine = await bench.after(half)
    for await (const chunk of await snapshotOf(machine)) {
      check(chunk instanceof Uint8Array, 'a chunk is bytes')
      break
    }
    await bench.checkEquivalent(machine, await bench.after(half), half)
  })

  test('abandoning a snapshot keeps the commands that were applied in the meantime', async () => {
    const machine = await bench.after(half)
    await abandonSnapshot(machine, commands.slice(half))
    await bench.checkEquivalent(machine, await bench.after(commands.length), commands.length)
  })

  test('several snapshots can be read in any order', async () => {
    const machine = await bench.after(half)
    const early = await snapshotOf(machine)
    await applyEach(machine, commands.slice(half))
    const late = await snapshotOf(machine)
    const { length } = commands
    await bench.checkEquivalent(await restored(bench, late), await bench.after(length), length)
    await bench.checkEquivalent(await restored(bench, early), await bench.after(half), half)
  })
}

function restoreTests(test: TestFunction, bench: Bench): void {
  const { commands, half } = bench

  test('restore replaces the entire state', async () => {
    const snapshot = await collect(await snapshotOf(await bench.after(half)))
    for (const count of [0, 1, half, commands.length]) {
      const machine = await bench.after(count)
      await machine.restore(stream([snapshot]))
      await bench.checkEquivalent(machine, await bench.after(half), half)
    }
  })

  test('an empty state can be restored', async () => {
    const snapshot = await collect(await snapshotOf(await bench.after(0)))
    const machine = await bench.after(commands.length)
    await machine.restore(stream([snapshot]))
    await bench.checkEquivalent(machine, await bench.after(0), 0)
  })

  test('restore() accepts chunks of any size', async () => {
    const snapshot = await collect(await snapshotOf(await bench.after(half)))
    for (const size of [1, 2, 3, 7, 64, snapshot.byteLength]) {
      const machine = await restored(bench, stream(cut(snapshot, size)))
      await bench.checkEquivalent(machine, await bench.after(half), half)
    }
  })

  test('restore accepts empty chunks', async () => {
    const snapshot = await collect(await snapshotOf(await bench.after(half)))
    const chunks = cut(snapshot, 5).flatMap((chunk) => [new Uint8Array(0), chunk])
    const machine = await restored(bench, stream([...chunks, new Uint8Array(0)]))
    await bench.checkEquivalent(machine, await bench.after(half), half)
  })

  test('can take a new snapshot after restoring from a snapshot', async () => {
    const first = await restored(bench, await snapshotOf(await bench.after(half)))
    const second = await restored(bench, await snapshotOf(first))
    await bench.checkEquivalent(second, await bench.after(half), half)
  })

  test('restoring state does not alter a snapshot that was taken earlier', async () => {
    const machine = await bench.after(half)
    const snapshot = await snapshotOf(machine)
    await machine.restore(await snapshotOf(await bench.after(0)))
    await bench.checkEquivalent(await restored(bench, snapshot), await bench.after(half), half)
  })
}

async function restored(bench: Bench, chunks: AsyncIterable<Uint8Array>): Promise<StateMachine> {
  const machine = await bench.after(0)
  await machine.restore(chunks)
  return machine
}

function cut(bytes: Uint8Array, size: number): Uint8Array[] {
  const chunks: Uint8Array[] = []
  for (let at = 0; at < bytes.byteLength; at += size) chunks.push(bytes.subarray(at, at + size))
  return chunks
}
