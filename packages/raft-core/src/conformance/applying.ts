import type { DurableStateMachine } from '../contracts/durable-state-machine.ts'
import type { Command, StateMachine } from '../contracts/state-machine.ts'
import { UnknownCommandError } from '../errors.ts'
import { beginSnapshot } from '../state-machine/begin-snapshot.ts'
import { isThenable, RETURNS_PROMISES } from '../state-machine/state-machine-mistakes.ts'
import type { Position } from '../types.ts'
import { check, checkEqual, collect, embedded, seededBytes, type TestFunction } from './check.ts'

/** The interface common to in-memory and durable state machines. */
export type Applying = Pick<StateMachine, 'apply' | 'attach'>

/** Test fixture that provides commands and state machines. */
export interface ApplyBench<Machine extends Applying> {
  readonly commands: readonly Command[]
  readonly half: number
  /** Commands of a later version. */
  readonly unknownCommands: readonly Uint8Array[]
  observe(machine: Machine): unknown
  /** Creates a state machine and applies the first `count` commands one at a time. */
  after(count: number): Promise<Machine>
  /**
   * Asserts that two state machines are equivalent. Compares their states, then applies more
   * commands to both and compares the results.
   *
   * `from` is the offset in `commands` at which to continue. `last` is the log position of the last
   * applied entry; its index defaults to `from`.
   */
  checkEquivalent(actual: Machine, expected: Machine, from: number, last?: Position): Promise<void>
}

const LEAST_COMMANDS = 12
const NO_EFFECT =
  'no sample command has a visible effect, so the suite cannot detect a wrong state. Check that the ' +
  'commands are valid, and either pass observe or add commands whose results depend on earlier ones'
const SHARES_STATE =
  'apply must be deterministic, and must return copies of any state that later commands change'

export function applyBench<Machine extends Applying>(suite: {
  readonly create: () => Machine | Promise<Machine>
  readonly commands: readonly Uint8Array[]
  readonly unknownCommands?: readonly Uint8Array[] | undefined
  readonly observe?: ((machine: Machine) => unknown) | undefined
}): ApplyBench<Machine> {
  const { create, unknownCommands = [], observe = () => null } = suite
  if (suite.commands.length < LEAST_COMMANDS)
    throw new RangeError(`too few commands for the suite: ${suite.commands.length}`)
  const commands = suite.commands.map((data, at) => ({
    index: at + 1,
    term: 1,
    data: new Uint8Array(data),
  }))
  return {
    commands,
    half: commands.length >> 1,
    unknownCommands,
    observe,
    after: async (count) => {
      const machine = await create()
      await applyEach(machine, commands.slice(0, count))
      return machine
    },
    checkEquivalent: async (actual, expected, from, last = { index: from, term: 1 }) => {
      checkEqual(await observe(actual), await observe(expected), 'the observed state')
      const later = [...commands.slice(from), ...commands].map(({ data }, at) => ({
        index: last.index + 1 + at,
        term: Math.max(last.term, 1),
        data,
      }))
      checkEqual(await applyEach(actual, later), await applyEach(expected, later), 'later results')
      checkEqual(await observe(actual), await observe(expected), 'the later observed state')
    },
  }
}

export async function applyEach(
  machine: Applying,
  commands: readonly Command[],
): Promise<unknown[]> {
  const results: unknown[] = []
  for (const command of commands) results.push(...(await machine.apply([command])))
  return results
}

/** Resolves with null if the state machine does not know one of the commands. */
export async function applyIfKnown(
  machine: Applying,
  commands: readonly Command[],
): Promise<readonly unknown[] | null> {
  try {
    return await machine.apply(commands)
  } catch (error) {
    if (error instanceof UnknownCommandError) return null
    throw error
  }
}

/** Registers the `apply` tests. */
export function applyTests(test: TestFunction, bench: ApplyBench<Applying>): void {
  const { commands } = bench
  // Keep a copy of the original commands, to check later that the state machine did not modify
  // them.
  const copies = commands.map((command) => command.data.slice())

  test('the sample commands change the state', async () => {
    for (let count = 1; count <= commands.length; count++) {
      const [machine, empty] = [await bench.after(count), await bench.after(0)]
      const isChanged = await bench.checkEquivalent(machine, empty, count).then(
        () => false,
        () => true,
      )
      if (isChanged) return
    }
    throw new Error(NO_EFFECT)
  })

  test('applies committed commands in order and returns one result for each', async () => {
    const machine = await bench.after(0)
    const together = await machine.apply(commands)
    checkEqual(together.length, commands.length, 'the number of results')
    const alone = await applyEach(await bench.after(0), commands)
    checkEqual(together, alone, 'the results')
  })

  test('later commands do not change an earlier result', async () => {
    const results = await applyEach(await bench.after(0), commands)
    const machine = await bench.after(0)
    for (const [at, command] of commands.entries()) {
      const [expected] = await machine.apply([command])
      checkEqual(results[at], expected, `${SHARES_STATE}. The result of command ${at + 1}`)
    }
  })

  test('the results are values, and not promises', async () => {
    const results = await applyEach(await bench.after(0), commands)
    check(!results.some(isThenable), RETURNS_PROMISES)
  })

  test('results do not depend on how commands are batched', async () => {
    const expected = await applyEach(await bench.after(0), commands)
    for (const size of [2, 3, 5, commands.length]) {
      const machine = await bench.after(0)
      const results: unknown[] = []
      for (let at = 0; at < commands.length; at += size) {
        results.push(...(await machine.apply(commands.slice(at, at + size))))
      }
      checkEqual(results, expected, `the results in groups of ${size}`)
      await bench.checkEquivalent(machine, await bench.after(commands.length), commands.length)
    }
  })

  test('applying an empty batch is a no-op', async () => {
    const machine = await bench.after(bench.half)
    checkEqual(await machine.apply([]), [], 'the results')
    await bench.checkEquivalent(machine, await bench.after(bench.half), bench.half)
  })

  test('the same command sequence produces the same state and the same results', async () => {
    const a = await bench.after(0)
    const b = await bench.after(0)
    checkEqual(await applyEach(a, commands), await applyEach(b, commands), 'the results')
    await bench.checkEquivalent(a, b, commands.length)
  })

  test('separate state machine instances do not share state', async () => {
    const a = await bench.after(bench.half)
    await bench.after(commands.length)
    await bench.checkEquivalent(a, await bench.after(bench.half), bench.half)
  })

  test('an invalid command returns a result instead of throwing', async () => {
    const a = await bench.after(bench.half)
    const b = await bench.after(bench.half)
    let index = bench.half
    for (const length of [0, 1, 2, 64]) {
      const command = { index: ++index, term: 1, data: seededBytes(length, length) }
      // Random bytes may look like a command of a later version.
      const results = await applyIfKnown(a, [command])
      checkEqual(results?.length ?? 1, 1, 'the number of results')
      checkEqual(results, await applyIfKnown(b, [command]), 'the result')
    }
    await bench.checkEquivalent(a, b, bench.half, { index, term: 1 })
  })

  if (bench.unknownCommands.length > 0)
    test('an unknown command throws an UnknownCommandError before it changes the state', async () => {
      for (const data of bench.unknownCommands) {
        const machine = await bench.after(bench.half)
        const results = await applyIfKnown(machine, [{ index: bench.half + 1, term: 1, data }])
        check(results === null, 'an unknown command returned a result, so members would diverge')
        await bench.checkEquivalent(machine, await bench.after(bench.half), bench.half)
      }
    })

  test('accepts command data that is a view into a larger buffer', async () => {
    const machine = await bench.after(0)
    const expected = await bench.after(0)
    const views = commands.map((command) => ({ ...command, data: embedded(command.data) }))
    checkEqual(await applyEach(machine, views), await applyEach(expected, commands), 'the results')
    await bench.checkEquivalent(machine, expected, commands.length)
  })

  test('apply does not modify the commands', async () => {
    await bench.after(commands.length)
    checkEqual(
      commands.map((command) => command.data),
      copies,
      'the data',
    )
  })
}

/** Registers the `attach` tests. They pass if the state machine omits that method. */
export function attachTests(
  test: TestFunction,
  bench: ApplyBench<Applying>,
  open: () => Promise<Applying & { readonly durableIndex?: number }>,
): void {
  test('a node can attach the state machine after a failed startup has detached it', async () => {
    const machine = await open()
    if (machine.attach === undefined) return
    const detach = machine.attach()
    check(typeof detach === 'function', 'attach returns a function')
    detach()
    machine.attach()
  })

  test('attach rejects an instance whose commands would be applied twice', async () => {
    const machine = await open()
    if (machine.attach === undefined) return
    const run = async (): Promise<unknown[]> => {
      if ('loadSnapshot' in machine)
        await (machine as DurableStateMachine).loadSnapshot(new AbortController())
      return await applyEach(machine, bench.commands)
    }
    machine.attach()
    const expected = await run()
    if (machine.durableIndex === bench.commands.length) return
    try {
      machine.attach()
    } catch {
      return
    }
    checkEqual(await run(), expected, 'the results after a second attach')
  })
}

/**
 * Takes a snapshot of the state machine. If the chunks are generated from its live state, reads
 * them all immediately, so that later commands cannot affect the snapshot.
 */
export async function snapshotOf(machine: StateMachine): Promise<AsyncIterable<Uint8Array>> {
  await machine.prepareSnapshot?.()
  const { chunks, isLive } = beginSnapshot(machine)
  return isLive ? stream([await collect(chunks)]) : chunks
}

/** Reads the first chunk of a snapshot, applies the commands, and closes the snapshot. */
export async function abandonSnapshot(
  machine: StateMachine,
  commands: readonly Command[],
): Promise<void> {
  const chunks = (await snapshotOf(machine))[Symbol.asyncIterator]()
  await chunks.next()
  await applyEach(machine, commands)
  await chunks.return?.()
}

export async function* stream(
  chunks: readonly Uint8Array[],
): AsyncGenerator<Uint8Array, void, undefined> {
  for (const chunk of chunks) yield await Promise.resolve(chunk)
}
