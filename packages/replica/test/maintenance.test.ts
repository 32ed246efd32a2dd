/**
 * Tests the leader's background tasks, using a fake clock and a stub Raft node that commits
 * immediately.
 */
import { setImmediate as settled } from 'node:timers/promises'
import { type NodeStatus, type RaftNode, systemEnvironment } from '@coracle/raft-core'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { encode } from '../src/codec/encode.ts'
import { type LocalResult, LocalState } from '../src/local/local-state.ts'
import { defineMachine, type Machine, Versions } from '../src/machine.ts'
import { DEFAULT_LIMITS, resolveSettings } from '../src/options.ts'
import { Maintenance } from '../src/replica/maintenance.ts'
import { Tasks } from '../src/replica/tasks.ts'
import { Upgrades } from '../src/replica/upgrades.ts'
import type { Entry } from '../src/state/entries.ts'
import { describeRelease } from '../src/state/release.ts'
import { counter } from './support.ts'

const START: Entry = {
  type: 'batch',
  session: 1,
  sequence: 0,
  floor: 0,
  now: 0,
  seed: 0,
  calls: [['start', null]],
}

/** Creates member `a` as the leader. */
function leaderOf(machine: Machine) {
  let nowMs = 0
  let index = 0
  const learners: string[] = []
  const { settings } = resolveSettings({
    environment: { ...systemEnvironment(), now: () => nowMs },
    snapshotAgeMs: 0,
    log() {},
  })
  const versions = new Versions(machine)
  const local = new LocalState(versions, describeRelease(versions, settings), settings)
  const propose = async (data: Uint8Array) => {
    const command = { data, index: ++index, term: 1 }
    return { ...command, result: (await local.apply([command]))[0] }
  }
  let status: NodeStatus
  const node = { id: 'a', propose, status: () => status } as unknown as RaftNode<LocalResult>
  const failures: Error[] = []
  const tasks = new Tasks(settings, (error) => void failures.push(error))
  const deps = { node, local, settings, tasks }
  const [maintenance, upgrades] = [new Maintenance(deps), new Upgrades(deps)]
  const append = (entry: Entry) => propose(encode(entry, 'entry'))
  const register = (member: string, version: number, replaces = 0) =>
    append({ type: 'register', member, version, replaces, ...DEFAULT_LIMITS })
  const tick = async (ms: number, voters = ['a'], leader: string | null = 'a'): Promise<void> => {
    nowMs += ms
    status = {
      role: leader === 'a' ? 'leader' : 'follower',
      leader,
      membership: {
        voters,
        learners,
        peers: [...voters, ...learners].map((id) => ({ id, address: id })),
      },
      appliedIndex: index,
      commitIndex: index,
      membershipIndex: 0,
      firstIndex: index + 1,
    } as unknown as NodeStatus
    maintenance.run(status)
    upgrades.run(status)
    await settled()
    expect(failures).toEqual([])
  }
  return { local, replicated: local.interpreter.replicated, learners, append, register, tick }
}

test('frequent short timers do not cause a long timer to drift', LONG, async () => {
  const { replicated, append, register, tick } = leaderOf(
    defineMachine({
      initial: () => ({ isOver: false }),
      commands: {
        start({ timers }) {
          timers.set('short', 0)
          timers.set('long', 1_000 * 100.75)
        },
      },
      onTimer({ state, timers }, name) {
        if (name === 'short') timers.set(name, 0)
        else state.isOver = true
      },
    }),
  )
  await register('a', 1)
  await append(START)
  await tick(0)
  for (let ticks = 0; ticks < 999; ticks++) await tick(100.75)
  expect(replicated.state).toEqual({ isOver: false })
  await tick(100.75)
  expect(replicated.state).toEqual({ isOver: true })
})

/** Creates a leader with a running 3-second timer. */
async function leaderWithTimer() {
  const leader = leaderOf(
    defineMachine({
      initial: () => ({}),
      commands: { start: ({ timers }) => timers.set('a', 3_000) },
      onTimer() {},
    }),
  )
  await leader.register('a', 1)
  await leader.append(START)
  await leader.tick(100)
  const isRunning = (): boolean => leader.local.interpreter.replicated.timers.running.has('a')
  return { ...leader, isRunning }
}

test('restoring a snapshot does not make a timer fire early', async () => {
  const { local, tick, isRunning } = await leaderWithTimer()
  for (let ticks = 0; ticks < 50; ticks++) await tick(100, ['a'], 'b')
  await local.prepareSnapshot()
  await local.restore(local.snapshot())
  await tick(100)
  expect(isRunning()).toBe(true)
})

test('pauses timers while there is no leader or the process is suspended', async () => {
  const { tick, isRunning } = await leaderWithTimer()
  for (let ticks = 0; ticks < 50; ticks++) await tick(100, ['a'], null)
  await tick(100)
  await tick(60_000)
  expect(isRunning()).toBe(true)
  for (let ticks = 0; ticks < 20; ticks++) await tick(100)
  expect(isRunning()).toBe(false)
})

test('runs only one state size measurement at a time', async () => {
  let encodings = 0
  const probe = {
    get value() {
      return ++encodings
    },
  }
  const { local, append, register, tick } = leaderOf(
    defineMachine({
      initial: () => ({ items: Array.from({ length: 20_000 }, (): unknown => 0) }),
      commands: { start: ({ state }) => state.items.push(probe) },
    }),
  )
  await register('a', 1)
  await append(START)
  await Promise.all([local.slicer.run(local.measure()), tick(2_000)])
  // Wait for all queued work to finish.
  await local.apply([])
  expect(encodings).toBe(1)
})

test('a diverged leader does not fire timers', async () => {
  const { local, tick, isRunning } = await leaderWithTimer()
  local.divergence.replayed({ doubt: 'contradicted', why: 'onTimer has changed' })
  for (let ticks = 0; ticks < 50; ticks++) await tick(100)
  expect(isRunning()).toBe(true)
  local.divergence.repaired()
  local.divergence.needsSnapshot = false
  await tick(100)
  expect(isRunning()).toBe(false)
})

const next = defineMachine({ ...counter, version: 2, previous: counter })

test('an upgrade waits for a member that has not announced its version', async () => {
  const { replicated, register, tick } = leaderOf(next)
  await register('a', 1)
  await register('a', 2, 1)
  await register('b', 2)
  await tick(100, ['a', 'b', 'c'])
  expect(replicated.version).toBe(1)
  await register('c', 2)
  await tick(100, ['a', 'b', 'c'])
  expect(replicated.version).toBe(2)
})

test('a leader that is being removed does not start an upgrade', async () => {
  const { replicated, append, register, tick } = leaderOf(counter)
  await register('a', 1)
  await register('b', 2)
  await append({ type: 'unregister', member: 'a' })
  await tick(100, ['b'])
  expect(replicated.version).toBe(1)
})

test('an upgrade proceeds without a learner that has been down for 30 seconds', async () => {
  const next = defineMachine({ ...counter, version: 2, previous: counter })
  const { replicated, learners, append, register, tick } = leaderOf(next)
  await register('b', 1)
  await register('a', 2)
  const versionAfter = async (ms: number, voters?: string[]): Promise<number> => {
    for (const stepMs of [0, ms, 0]) await tick(stepMs, voters)
    return replicated.version
  }
  learners.push('b')
  expect(await versionAfter(60_000), 'a learner that may be running').toBe(1)
  await append({ type: 'absence', session: 1, absence: 'closed' })
  learners.pop()
  expect(await versionAfter(60_000, ['a', 'b']), 'a voter that has closed').toBe(1)
  learners.push('b')
  expect(await versionAfter(29_999)).toBe(1)
  expect(await versionAfter(1)).toBe(2)
})

describe('upgrade-waiting alarm', () => {
  async function warningsOf(machine: Machine, others: Record<string, Machine | '0.2' | 'refused'>) {
    const { local, append, register, tick } = leaderOf(machine)
    const all: typeof others = { ...others, a: machine }
    for (const [member, its] of Object.entries(all)) {
      if (its === '0.2') await register(member, 1)
      if (typeof its === 'string') continue
      const versions = new Versions(its)
      const release = describeRelease(versions, DEFAULT_LIMITS)
      const session = { member, version: versions.newest, replaces: 0, ...DEFAULT_LIMITS }
      await append({ type: 'register', ...session, release })
    }
    const members = ['a', ...Object.keys(others)]
    for (const ms of [0, 59_999]) await tick(ms, members)
    expect(local.alarms.raised).toEqual([])
    await tick(1, members)
    return local.alarms.raised.map(({ message }) => message).join()
  }
  const added = defineMachine({ ...counter, commands: { ...counter.commands, reset() {} } })

  test('lists the members that block a log format upgrade', async () => {
    expect(await warningsOf(counter, { b: counter, c: '0.2', d: 'refused' })).toMatch(
      /^the new format .* is waiting for c \(c\), d \(d\): .*remove\(id\)/,
    )
  })

  test('lists the members blocking a version upgrade', async () => {
    expect(await warningsOf(next, { c: counter, b: next })).toMatch(
      /^version 2 is waiting for c \(c\): .*remove\(id\)/,
    )
  })

  test('lists the members that lack a new command', async () => {
    expect(await warningsOf(added, { b: added, c: counter })).toMatch(
      /^the command reset is waiting for c \(c\): .*remove\(id\)/,
    )
    expect(await warningsOf(counter, { b: added })).toBe('')
  })
})
