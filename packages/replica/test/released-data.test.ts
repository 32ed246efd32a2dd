/** The directories of every release open in this version. They replay these machines, so only add to them. */
import { join } from 'node:path'
import { inProcessNetwork } from '@coracle/cluster'
import { ReleasedData, until } from '@coracle/tooling-test-support'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { defineMachine, type Machine, type ReplicaOptions } from '../src/index.ts'
import { counter, directory, start } from './support.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released'))

const TEN_YEARS_MS = 315_360_000_000

const notebook = defineMachine({
  version: 2,
  previous: counter,
  migrate: ({ count }) => ({ count, values: [] as unknown[], stamps: [] as number[] }),
  initial: () => ({ count: 0, values: [] as unknown[], stamps: [] as number[] }),
  commands: {
    note({ state, now, random, timers }, value: unknown) {
      state.stamps.push(now, random())
      timers.set(`note ${state.values.length}`, TEN_YEARS_MS)
      return state.values.push(value)
    },
    countSoon: ({ timers }) => timers.set('soon', 1),
    hasTimer: ({ timers }, name: string) => timers.has(name),
  },
  onTimer({ state }) {
    state.count += 1
  },
})

function everyKindOfValue(): unknown[] {
  const values: unknown[] = [undefined, null, true, -0, 0.1, NaN, 2 ** 53, -(2n ** 70n), 'ключ']
  values.push(new Map([[{ a: 1 }, new Set([new Date(1)])]]), Uint8Array.of(1), Buffer.from('b'))
  values.push(values)
  return values
}

function startAll<State extends object, Own>(
  machine: Machine<State, Own>,
  parent: string,
  options: ReplicaOptions = {},
) {
  const founders = ['a', 'b', 'c']
  const shared = { founders, network: inProcessNetwork(memoryNetwork()), tickMs: 50, ...options }
  return Promise.all(
    founders.map((address) =>
      start(machine, { ...shared, address, location: join(parent, address) }),
    ),
  )
}

async function closeAll(replicas: readonly { close(): Promise<void> }[]): Promise<void> {
  await Promise.all(replicas.map((replica) => replica.close()))
}

/** The first note ends up in a snapshot. The second stays in the log, with a timer that fired and with digests. */
async function write(parent: string): Promise<void> {
  const first = await startAll(counter, parent)
  await first[0]!.commands.add(10)
  await closeAll(first)
  for (const [round, options] of [
    { snapshotEntries: 1 },
    { checkIntervalMs: 1, snapshotAgeMs: 0 },
  ].entries()) {
    const replicas = await startAll(notebook, parent, options)
    const { commands, read, status } = replicas[0]!
    await until('the cluster is upgraded', () => status().version === 2)
    await commands.note(everyKindOfValue(), { idempotencyKey: `key ${round}` })
    await commands.countSoon()
    await until('the timer has fired', () => read(({ count }) => count === 11 + round))
    await closeAll(replicas)
  }
}

/** Checks what every release has written, and resolves with what differs between them. */
async function open(parent: string): Promise<object> {
  const replicas = await startAll(notebook, parent)
  const inventory = []
  for (const { commands, read, status } of replicas) {
    for (const round of [0, 1]) {
      expect(await commands.note(everyKindOfValue(), { idempotencyKey: `key ${round}` })).toBe(
        round + 1,
      )
      expect(await commands.hasTimer(`note ${round}`)).toBe(true)
    }
    const { stamps, ...rest } = await read((state) => state)
    expect(rest).toStrictEqual({ count: 12, values: [everyKindOfValue(), everyKindOfValue()] })
    expect(status().alarms).toEqual([])
    inventory.push({ id: status().id, stamps })
  }
  await closeAll(replicas)
  return inventory
}

test('this version writes directories for the tests of later versions', async () => {
  const parent = await directory()
  await write(parent)
  const inventory = await open(parent)
  expect(inventory).toHaveLength(3)
  await released.maybeRecord(parent, inventory)
})

test.each(released.releases())(
  'replicas of %s keep their ids, state, timers and idempotency keys',
  async (release) => {
    const parent = await directory()
    const written = await released.unpack(release, { into: parent })
    expect(await open(parent)).toEqual(written)
  },
)
