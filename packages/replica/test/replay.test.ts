/** Tests replay verification when a member restarts with changed code. */
import { expect, test } from 'vitest'
import { encode } from '../src/codec/encode.ts'
import { LocalState } from '../src/local/local-state.ts'
import { type ReplayFacts, type Finding, classifyReplay } from '../src/local/replay-rules.ts'
import { defineMachine, type Machine, Versions } from '../src/machine.ts'
import { DEFAULT_LIMITS, resolveSettings } from '../src/options.ts'
import type { Batch, Entry, Register } from '../src/state/entries.ts'
import { checksumOutcomes } from '../src/state/outcome.ts'
import { describeRelease } from '../src/state/release.ts'
import { counter } from './support.ts'

const { initial } = counter
const previous = defineMachine({ initial, commands: { add: ({ state }) => void state.count++ } })
const edited = defineMachine({ initial, commands: { add: ({ state }) => void state.count-- } })
const { settings } = resolveSettings({ log() {} })
const release = describeRelease(new Versions(previous), settings)

const register = (member: string): Register => ({
  type: 'register',
  member,
  version: 1,
  replaces: 0,
  release,
  ...DEFAULT_LIMITS,
})
const BOOTSTRAP: Entry[] = [
  register('a'),
  register('b'),
  { type: 'reformat', releases: new Map([1, 2].map((session) => [session, release])) },
]
const CLOSE: Entry = { type: 'absence', session: 1, absence: 'closed' }
const CALL: Batch = {
  type: 'batch',
  session: 2,
  sequence: 0,
  floor: 0,
  now: 0,
  seed: 0,
  calls: [['add', null]],
}
const CHECKSUM: Entry = {
  type: 'receipt',
  session: 2,
  receipts: [0, checksumOutcomes([undefined])],
}

function create(machine: Machine): LocalState {
  const versions = new Versions(machine)
  return new LocalState(versions, describeRelease(versions, settings), settings)
}

async function apply(local: LocalState, first: number, entries: readonly Entry[]): Promise<void> {
  await local.apply(
    entries.map((entry, at) => ({ data: encode(entry, 'entry'), index: first + at, term: 1 })),
  )
}

/**
 * Restarts member `a` with changed code and replays the entries on top of a snapshot. Returns the
 * resulting `DistrustReason`, if any. Pass `'final'` to use a shutdown snapshot.
 */
async function doubtAfter(snapshot: 'at rest' | 'final', ...entries: Entry[]) {
  const [before, after] = [create(previous), create(edited)]
  await apply(before, 1, BOOTSTRAP)
  before.isClosing = snapshot === 'final'
  await before.prepareSnapshot()
  await after.restore(before.snapshot())
  const own = { ...register('a'), replaces: 1, process: after.process, release: after.release }
  await apply(after, BOOTSTRAP.length + 1, [...entries, own])
  return after.divergence.finding?.doubt
}

test('replay with changed code is allowed for unacknowledged calls after a clean shutdown', async () => {
  expect(await doubtAfter('final', CALL)).toBe('unverified')
  expect(await doubtAfter('at rest', CLOSE, CALL)).toBe('unverified')
})

test('replay with changed code fails verification after a crash', async () => {
  expect(await doubtAfter('at rest', CALL)).toBe('contradicted')
})

test('replay with changed code fails verification for acknowledged calls', async () => {
  expect(await doubtAfter('final', CALL, CHECKSUM)).toBe('contradicted')
  expect(await doubtAfter('at rest', CLOSE, CALL, CHECKSUM)).toBe('contradicted')
})

const CONSISTENT: ReplayFacts = {
  missing: null,
  differing: null,
  edited: new Set(),
  wasAcknowledged: false,
  wasClosed: false,
  membersDisagreed: false,
  wasTransferred: false,
  wasInvalid: false,
  wasThawed: false,
  isOtherEngine: false,
  isNondeterministic: false,
  matchesChecksum: null,
}
const DIFFERING = { differing: CALL.calls }
const EDITED = { edited: new Set(['add']) }

test.each<[Partial<ReplayFacts>, Finding['doubt'] | undefined]>([
  [{}, undefined],
  [{ missing: 'add', membersDisagreed: true, matchesChecksum: true }, 'contradicted'],
  [{ ...DIFFERING, matchesChecksum: true }, 'contradicted'],
  [{ ...DIFFERING, isOtherEngine: true }, 'unverified'],
  [{ ...DIFFERING, wasThawed: true }, 'unverified'],
  [{ ...DIFFERING, isNondeterministic: true }, 'unverified'],
  [{ ...DIFFERING, membersDisagreed: true }, 'unverified'],
  [{ ...DIFFERING, ...EDITED, isNondeterministic: true }, 'contradicted'],
  [EDITED, 'contradicted'],
  [{ ...EDITED, matchesChecksum: true }, undefined],
  [{ ...EDITED, wasInvalid: true }, 'unverified'],
  [{ ...EDITED, membersDisagreed: true }, 'unverified'],
  [{ wasTransferred: true, matchesChecksum: true }, 'unverified'],
  [{ matchesChecksum: false }, 'unverified'],
])('classifyReplay(%o) reports %s', (facts, doubt) => {
  expect(classifyReplay({ ...CONSISTENT, ...facts })?.doubt).toBe(doubt)
})

test('a batch of small but slow commands yields to the event loop', async () => {
  let nowMs = 0
  const turnStartsMs: number[] = []
  const environment = {
    ...settings.environment,
    now: () => nowMs,
    schedule(turn: () => void) {
      turnStartsMs.push(nowMs)
      settings.environment.schedule(turn)
    },
  }
  const slow = defineMachine({ initial, commands: { add: () => void (nowMs += 11) } })
  const versions = new Versions(slow)
  const local = new LocalState(versions, release, { ...settings, environment })
  await apply(local, 1, BOOTSTRAP)
  const calls = Array.from({ length: 7 }, (_, sequence) => ({ ...CALL, sequence }))
  await apply(local, BOOTSTRAP.length + 1, calls)
  expect(turnStartsMs).toEqual([22, 44, 66])
})
