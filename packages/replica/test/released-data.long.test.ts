/**
 * Checks that data directories from every release can still be opened. Do not change the existing
 * commands in this file, because the fixtures' Raft logs are replayed against them.
 */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { inProcessNetwork } from '@coracle/cluster'
import { ReleasedData, until } from '@coracle/tooling-test-support'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import {
  defineMachine,
  type Machine,
  readBackup,
  type ReplicaOptions,
  restoreBackup,
} from '../src/index.ts'
import { counter, directory, startInRealTime } from './support.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released'))
const crashed = new ReleasedData(join(import.meta.dirname, 'released/crashed'))

const FOUNDERS = ['a', 'b', 'c']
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
    // Only log format 2 preserves null-prototype objects.
    addBare: ({ state }) => Reflect.set(state, 'bare', Object.create(null)),
    hasBare: ({ state }) => Object.getPrototypeOf(Reflect.get(state, 'bare')) === null,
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
  const shared = {
    founders: FOUNDERS,
    network: inProcessNetwork(memoryNetwork()),
    ...options,
  }
  return Promise.all(
    FOUNDERS.map((address) =>
      startInRealTime(machine, { ...shared, address, location: join(parent, address) }),
    ),
  )
}

async function closeAll(replicas: readonly { close(): Promise<void> }[]): Promise<void> {
  await Promise.all(replicas.map((replica) => replica.close()))
}

/**
 * Creates a fixture's data directories. Release 0.2.0 took no shutdown snapshot, so its fixture has
 * the second `note` command only in the Raft log.
 */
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

/**
 * Starts replicas from a fixture and verifies their state. Returns the fixture-specific values:
 * member IDs, timestamps and random numbers.
 */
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

test('writes a data directory fixture for future compatibility tests', async () => {
  const parent = await directory()
  await write(parent)
  const inventory = await open(parent)
  expect(inventory).toHaveLength(3)
  await released.maybeRecord(parent, inventory)
})

test.each(released.releases())(
  'loads member IDs, state, timers and idempotency keys written by release %s',
  async (release) => {
    const parent = await directory()
    const written = await released.unpack(release, { into: parent })
    expect(await open(parent)).toEqual(written)
  },
)

/**
 * Waits until every replica's Raft log files contain the given strings in order. This works because
 * entry types are stored as plain text.
 */
async function untilLogged(parent: string, ...words: string[]): Promise<void> {
  const pattern = new RegExp(words.join('.*'), 's')
  const readLog = (location: string): string =>
    readdirSync(location)
      .filter((name) => name.startsWith('log-'))
      .map((name) => readFileSync(join(location, name), 'latin1'))
      .join('')
  await until(`the logs have ${words.join(', ')}`, () =>
    FOUNDERS.every((address) => pattern.test(readLog(join(parent, address)))),
  )
}

/** Simulates a crash by copying the directories synchronously while the replicas are running. */
async function copyAsCrashed(parent: string): Promise<string> {
  const copy = await directory()
  // Skip lock sockets, and temporary files that could be renamed during the copy.
  const filter = (path: string): boolean => !/^lock-|\.new$/.test(basename(path))
  cpSync(parent, copy, { recursive: true, filter })
  return copy
}

/**
 * Writes a fixture in which member `a` shut down cleanly, and members `b` and `c` crashed before
 * taking a snapshot.
 */
async function writeAndCrash(): Promise<{ parent: string; stamps: number[] }> {
  const running = await directory()
  const options = { checkIntervalMs: 1, snapshotAgeMs: 0 }
  const replicas = await startAll(notebook, running, options)
  const { commands, read, backup, close } = replicas[0]!
  await untilLogged(running, 'reformat')
  await commands.countSoon()
  await until('the timer has fired', () => read(({ count }) => count === 1))
  await commands.addBare()
  await commands.note(everyKindOfValue(), { idempotencyKey: 'last call' })
  await untilLogged(running, 'last call', 'check', 'report')
  // Wait for the state checksum to reach the Raft log. The checksum keeps the fixture loadable if a
  // future compiler changes the commands' source text.
  await untilLogged(running, 'last call', 'receipt', 'seal')
  await writeFile(join(running, 'backup'), backup())
  const stamps = await read((state) => state.stamps)
  await close()
  const parent = await copyAsCrashed(running)
  await closeAll(replicas)
  return { parent, stamps }
}

async function checkCrashed(parent: string, stamps: unknown): Promise<void> {
  const expected = [1, [everyKindOfValue()], stamps]
  const select = (state: {
    count: number
    values: readonly unknown[]
    stamps: readonly number[]
  }) => [state.count, state.values, state.stamps]
  const backup = await readFile(join(parent, 'backup'))
  expect(select((await readBackup(notebook, backup)).state)).toStrictEqual(expected)
  const location = await directory()
  await restoreBackup(backup, { location })
  const restarted = await startAll(notebook, parent)
  const replicas = [...restarted, await startInRealTime(notebook, { location })]
  for (const { commands, read, status } of replicas) {
    expect(await commands.note(everyKindOfValue(), { idempotencyKey: 'last call' })).toBe(1)
    expect(await commands.hasTimer('note 0')).toBe(true)
    expect(await commands.hasBare()).toBe(true)
    expect(await read(select)).toStrictEqual(expected)
    expect(status().alarms).toEqual([])
  }
  await closeAll(replicas)
}

test('writes crash and backup fixtures for future compatibility tests', async () => {
  const { parent, stamps } = await writeAndCrash()
  await crashed.maybeRecord(parent, stamps)
  await checkCrashed(parent, stamps)
})

test.each(crashed.releases())(
  'data from release %s supports crash recovery and backup restore',
  async (release) => {
    const parent = await directory()
    await checkCrashed(parent, await crashed.unpack(release, { into: parent }))
  },
)
