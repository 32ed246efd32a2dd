/**
 * A consistency check releases calls, so a state that lost a check must not win a later one. The
 * tests write the log entries directly, because each case needs an exact order.
 */
import { expect, test } from 'vitest'
import { encode } from '../src/codec/encode.ts'
import { LocalState } from '../src/local/local-state.ts'
import { defineMachine, type Machine, Versions } from '../src/machine.ts'
import { DEFAULT_LIMITS, resolveSettings } from '../src/options.ts'
import { chooseTieBreak } from '../src/state/comparison.ts'
import type { Entry } from '../src/state/entries.ts'
import { describeRelease } from '../src/state/release.ts'
import { sessionOf } from '../src/state/sessions.ts'
import { counter } from './support.ts'

const { initial } = counter
const original = defineMachine({ initial, commands: { add: ({ state }) => void state.count++ } })
const rebuilt = defineMachine({ initial, commands: { add: ({ state: s }) => void s.count++ } })
const edited = defineMachine({ initial, commands: { add: ({ state }) => void state.count-- } })
const { settings } = resolveSettings({ log() {} })
const voters = ['a', 'b', 'c']
const EDITS = [
  ['an edited', edited, false],
  ['a rebuilt', rebuilt, true],
] as const

/** Starts member `a` with the given code, and `b` and `c` with the original code. */
async function deploy(machine: Machine) {
  const log: { data: Uint8Array; index: number; term: number }[] = []
  const running = new Map<string, LocalState>()
  const get = (member: string) => running.get(member)!
  const sessionId = (member: string, local = get(member)) =>
    sessionOf(local.interpreter.replicated.sessions, member)?.id ?? 0
  const append = async (entry: Entry) => {
    const command = { data: encode(entry, 'entry'), index: log.length + 1, term: 1 }
    log.push(command)
    for (const local of running.values()) await local.apply([command])
    return command.index
  }
  const snapshot = async (member: string) => {
    await get(member).prepareSnapshot()
    return { index: log.length, stream: get(member).snapshot() }
  }
  const start = async (
    member: string,
    code: Machine,
    from?: Awaited<ReturnType<typeof snapshot>>,
  ) => {
    const versions = new Versions(code)
    const local = new LocalState(versions, describeRelease(versions, settings), settings)
    if (from !== undefined) await local.restore(from.stream)
    await local.apply(log.slice(from?.index))
    running.set(member, local)
    const { process, release } = local
    const session = { member, replaces: sessionId(member), version: 1, process, release }
    await append({ type: 'register', ...session, ...DEFAULT_LIMITS })
  }
  const report = async (...members: string[]) => {
    for (const member of members) {
      const { own, doubt, isRejected } = get(member).divergence
      const distrust = doubt && { doubt, ...(isRejected && { isRejected }) }
      await append({ type: 'report', member, ...own!, ...distrust })
    }
  }
  const call = (member: string) => {
    const batch = { session: sessionId(member), sequence: log.length, floor: 0, now: 0, seed: 0 }
    return append({ type: 'batch', ...batch, calls: [['add', null]] })
  }
  const check = () => append({ type: 'check', voters })
  /** Runs a check while `c` is down. Returns the member whose state `a` chooses as the leader. */
  const breakTie = async () => {
    await check()
    await report('a', 'b')
    const chosen = chooseTieBreak(get('a').interpreter.replicated.comparison, 'a')
    return chosen === get('b').divergence.own!.digest ? 'b' : 'a'
  }
  for (const member of voters) await start(member, member === 'a' ? machine : original)
  const releases = new Map(voters.map((member) => [sessionId(member), get(member).release]))
  await append({ type: 'reformat', releases })
  return { running, get, append, snapshot, start, report, call, check, breakTie }
}

test('a repair that reapplies a confirmed call with edited code leaves the replica untrusted', async () => {
  const { get, append, report, call, check, breakTie } = await deploy(edited)
  await call('b')
  await check()
  await report('a', 'b', 'c')
  await append({ type: 'transfer', source: 'b' })
  await call('b')
  await check()
  await report('b', 'c')
  for (const part of get('b').outgoing) await append(part)
  expect(get('a').divergence.repairs).toBe(1)
  expect(await breakTie()).toBe('b')
  expect(get('a').isTrusted).toBe(false)
})

test('a repair confirms the calls before the check that chose the state', async () => {
  const { get, append, report, call, check } = await deploy(edited)
  await append({ type: 'atomicity', isAtomic: true })
  const held = await call('a')
  await check()
  await report('a', 'b', 'c')
  await append({ type: 'transfer', source: 'b' })
  expect(get('a').divergence.isConfirmed(held)).toBe(false)
  for (const part of get('b').outgoing) await append(part)
  expect(get('a').divergence.isConfirmed(held)).toBe(true)
})

test.each(EDITS)('log replay with %s command follows past checks', async (_, code, isTrusted) => {
  const { get, start, report, call, check, breakTie } = await deploy(code)
  await call('a')
  await check()
  await report('b', 'c')
  await start('a', code)
  expect(get('a').isTrusted).toBe(isTrusted)
  expect(await breakTie()).toBe('b')
})

test.each(EDITS)('a snapshot with %s command remembers an open check', async (_, code, is) => {
  const { get, snapshot, start, report, call, check, breakTie } = await deploy(code)
  await call('a')
  await check()
  await call('a')
  const saved = await snapshot('a')
  await report('b', 'c')
  await start('a', code, saved)
  expect(get('a').isTrusted).toBe(is)
  expect(await breakTie()).toBe('b')
})

test("a follower distrusts the leader's snapshot once that state loses the check", async () => {
  const { running, get, snapshot, report, call, check } = await deploy(edited)
  const follower = get('c')
  await call('a')
  await check()
  await report('c')
  await follower.restore((await snapshot('a')).stream)
  running.delete('a')
  await report('b')
  expect(follower.isTrusted).toBe(false)
})

test('a snapshot from the end of a rollout still needs a check before calls resolve', async () => {
  const { get, snapshot, start, call } = await deploy(edited)
  await call('a')
  await start('a', original, await snapshot('a'))
  await start('a', original, await snapshot('a'))
  const { divergence } = get('a')
  expect(divergence.holdsCalls).toBe(false)
  expect(divergence.isConfirmed(divergence.suspectIndex)).toBe(false)
})

test('a tie-break between unverified states avoids the state that lost a check', async () => {
  const { get, start, report, call, check, breakTie } = await deploy(edited)
  await call('b')
  await check()
  await report('b', 'c')
  await call('a')
  await start('b', original)
  expect(['a', 'b'].map((id) => get(id).divergence.doubt)).toEqual(['unverified', 'unverified'])
  expect(await breakTie()).toBe('b')
})
