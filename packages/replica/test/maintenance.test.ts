/** The entries of a leader, on a clock that the test moves, and a log that commits at once. */
import { setImmediate as settled } from 'node:timers/promises'
import { type NodeStatus, type RaftNode, systemEnvironment } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { encode } from '../src/codec/encode.ts'
import { defineMachine, type Machine, Versions } from '../src/machine.ts'
import { DEFAULT_LIMITS, resolveSettings } from '../src/options.ts'
import { LocalState } from '../src/replica/local-state.ts'
import { Maintenance } from '../src/replica/maintenance.ts'
import type { Entry } from '../src/state/entries.ts'
import type { Result } from '../src/state/interpreter.ts'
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

/** The member a, which leads. */
function leaderOf(machine: Machine) {
  let nowMs = 0
  let index = 0
  const { settings } = resolveSettings({
    environment: { ...systemEnvironment(), now: () => nowMs },
    log() {},
  })
  const local = new LocalState(new Versions(machine), settings)
  const propose = async (data: Uint8Array) => {
    const [result] = local.apply([{ data, index: ++index, term: 1 }])
    return { index, result }
  }
  const node = { id: 'a', propose } as unknown as RaftNode<Result>
  const failures: Error[] = []
  const fail = (error: Error): void => void failures.push(error)
  const maintenance = new Maintenance({ node, local, settings, fail })
  const append = (entry: Entry) => propose(encode(entry, 'entry'))
  const register = (member: string, version: number, replaces = 0) =>
    append({ type: 'register', member, version, replaces, ...DEFAULT_LIMITS })
  const tick = async (ms: number, voters = ['a']): Promise<void> => {
    nowMs += ms
    maintenance.run({
      role: 'leader',
      membership: { voters, peers: voters.map((id) => ({ id, address: id })) },
      appliedIndex: index,
      commitIndex: index,
      membershipIndex: 0,
      firstIndex: index,
    } as unknown as NodeStatus)
    await settled()
    expect(failures).toEqual([])
  }
  const sleep = (ms: number): void => void (nowMs += ms)
  return { local, sleep, replicated: local.interpreter.replicated, append, register, tick }
}

test('a long timer is not late because short ones tick the clock', async () => {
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
  for (let ticks = 0; ticks < 1_000; ticks++) await tick(100.75)
  expect(replicated.state).toEqual({ isOver: false })
  await tick(100.75)
  expect(replicated.state).toEqual({ isOver: true })
})

test('the time before a snapshot is restored does not count again', async () => {
  const { local, sleep, register, append, tick } = leaderOf(
    defineMachine({
      initial: () => ({}),
      commands: { start: ({ timers }) => timers.set('a', 1_000) },
      onTimer() {},
    }),
  )
  await register('a', 1)
  await append(START)
  await tick(100)
  sleep(5_000)
  local.canSnapshot()
  await local.restore(local.snapshot())
  await tick(100)
  expect(local.interpreter.replicated.timers.running.has('a')).toBe(true)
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

test('a leader of old code that is leaving does not attempt the upgrade of the others', async () => {
  const { replicated, append, register, tick } = leaderOf(counter)
  await register('a', 1)
  await register('b', 2)
  await append({ type: 'unregister', member: 'a' })
  await tick(100, ['b'])
  expect(replicated.version).toBe(1)
})
