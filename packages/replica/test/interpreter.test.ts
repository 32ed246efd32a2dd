import { expect, test } from 'vitest'
import { finish } from '../src/codec/work.ts'
import { defineMachine, Versions } from '../src/machine.ts'
import type { Call, Entry } from '../src/state/entries.ts'
import { Interpreter } from '../src/state/interpreter.ts'
import { checksumOutcomes } from '../src/state/outcome.ts'
import { describeRelease } from '../src/state/release.ts'

const v1 = defineMachine({
  initial: () => ({ count: 0 }),
  commands: { add: ({ state }) => ++state.count, roll: ({ random }) => random() },
})
const v2 = defineMachine({ ...v1, version: 2, previous: v1 })

const register = (member: string, replaces: number, version: number): Entry => ({
  type: 'register',
  member,
  replaces,
  version,
  idempotencyMs: 10,
  maxIdempotencyBytes: 1,
})
const batch = (sequence: number, floor: number, call: Call = ['add', null]): Entry => ({
  type: 'batch',
  session: 1,
  sequence,
  floor,
  now: 0,
  seed: 0,
  calls: [call],
})
const UPGRADE: Entry = { type: 'upgrade', version: 2 }

/** Registers session 1 for member `a`, then applies the entries starting at index 2. */
function replay(...entries: Entry[]) {
  const interpreter = new Interpreter(new Versions(v2), {
    ran() {},
    fired() {},
    notMigrated: ({ message }) => expect.fail(message),
  })
  finish(interpreter.apply(register('a', 0, 1), 1))
  return {
    interpreter,
    results: entries.map((entry, at) => finish(interpreter.apply(entry, at + 2))),
  }
}

test('reads return the initial state while the Raft log is empty', () => {
  const versions = new Versions(defineMachine({ ...v1, version: 2 }))
  const interpreter = new Interpreter(versions, { ran() {}, fired() {}, notMigrated() {} })
  expect(finish(interpreter.view())).toEqual({ count: 0 })
})

test('evicts cached command results once the client acknowledges them', () => {
  const { interpreter, results } = replay(
    batch(1, 0),
    batch(0, 0),
    batch(1, 0),
    batch(2, 2),
    batch(0, 0),
  )
  expect(results).toEqual([[1], [2], [1], [3], false])
  expect(interpreter.replicated.sessions.get(1)!.outcomes.size).toBe(1)
})

test("ignores delayed log entries from a member's previous session", () => {
  expect(replay(register('a', 1, 1), batch(0, 0), register('a', 0, 1)).results).toEqual([
    true,
    false,
    false,
  ])
})

test('applies an upgrade exactly once, after all members support it', () => {
  const { results } = replay(
    register('b', 0, 2),
    register('c', 0, 2),
    UPGRADE,
    register('a', 1, 3),
    register('b', 2, 3),
    register('c', 3, 3),
    UPGRADE,
    UPGRADE,
  )
  expect([results[2], ...results.slice(-2)]).toEqual([false, true, false])
})

test('ignores state hashes reported for an earlier consistency check', () => {
  const check: Entry = { type: 'check', voters: ['a'] }
  const report = (index: number): Entry => ({
    type: 'report',
    check: index,
    member: 'a',
    digest: '',
  })
  expect(replay(check, check, report(2), report(3)).results).toEqual([true, true, false, true])
})

test('rejects new idempotency keys while the key cache is full', () => {
  const tick = (after: number): Entry => ({
    type: 'tick',
    after,
    elapsedMs: 10,
    seen: 4,
    now: 0,
    seed: 0,
  })
  const keyed = (sequence: number, key: string) => batch(sequence, 0, ['add', null, key])
  const { results } = replay(
    keyed(0, 'k'),
    keyed(1, 'l'),
    keyed(2, 'k'),
    tick(0),
    tick(5),
    keyed(3, 'l'),
  )
  expect(results).toMatchObject([[1], [{ code: 'UNAVAILABLE' }], [1], true, true, [2]])
})

test('expires idempotency keys without scanning all keys', () => {
  const tick = (after: number, elapsedMs: number): Entry => ({
    type: 'tick',
    after,
    elapsedMs,
    seen: 99,
    now: 0,
    seed: 0,
  })
  const keyed = (sequence: number, keys: string[]) =>
    ({ ...batch(sequence, 0), session: 2, calls: keys.map((key) => ['add', null, key]) }) as Entry
  const { interpreter } = replay(
    { ...register('b', 0, 1), maxIdempotencyBytes: 1e6 } as Entry,
    keyed(0, ['old']),
    tick(0, 0),
    keyed(
      1,
      Array.from({ length: 100 }, (_, at) => `new ${at}`),
    ),
    tick(4, 5),
  )
  const { calls, expiry } = interpreter.replicated.keys
  const entries = [...expiry.running]
  let seen = 0
  expiry.running.forEach = () => expect.unreachable()
  expiry.running[Symbol.iterator] = function* () {
    while (seen < entries.length) yield entries[seen++]!
    return undefined
  }
  finish(interpreter.apply(tick(6, 5), 7))
  expect([calls.size, seen, interpreter.nextTickInMs]).toEqual([100, 2, 5])
})

test('the snapshot encoding is stable across releases', () => {
  const { interpreter } = replay(batch(0, 0), batch(1, 1, ['roll', null, 'k']))
  expect(
    Buffer.concat(finish(interpreter.snapshot()).chunks).toString('base64'),
  ).toMatchInlineSnapshot(
    `"q2Zmb3JtYXQBZ3ZlcnNpb24BZXN0YXRloWVjb3VudAFmdGltZXJzo2dwZW5kaW5n2QEDoGdydW5uaW5n2QEDoGplYXJsaWVzdE1z+3/wAAAAAAAAaHNlc3Npb25z2QEDoQGnYmlkAWZtZW1iZXJhYWd2ZXJzaW9uAW1pZGVtcG90ZW5jeU1zCnNtYXhJZGVtcG90ZW5jeUJ5dGVzAWVmbG9vcgFob3V0Y29tZXPZAQOhAYH7P+xEFQcvY7lka2V5c6NlY2FsbHPZAQOhYWuCcDZyVzRza01CNWRQZGZ0bEf7P+xEFQcvY7lmZXhwaXJ5o2dwZW5kaW5n2QEDoWFromVpbmRleANnZGVsYXlNcwpncnVubmluZ9kBA6BqZWFybGllc3RNc/t/8AAAAAAAAGVieXRlcxg1Z2Nsb2NrTXMAamNvbXBhcmlzb26jZWluZGV4AGZ2b3RlcnOAZ2RpZ2VzdHPZAQOgaXRpY2tJbmRleABsdXBncmFkZUluZGV4AGtjaGFuZ2VJbmRleAM="`,
  )
})

const release = describeRelease(new Versions(v1), { maxResultBytes: 100 })
const reformat = (...sessions: number[]): Entry => ({
  type: 'reformat',
  releases: new Map(sessions.map((id) => [id, release])),
})

test('switches to log format 2 only if all members support it', () => {
  const { results } = replay(register('b', 0, 1), reformat(1), reformat(1, 2), register('c', 0, 1))
  expect(results).toEqual([true, false, true, false])
})

test('rejects a command until every member supports it', () => {
  const older = describeRelease(new Versions({ ...v1, commands: {} }), { maxResultBytes: 100 })
  const { results } = replay(
    reformat(1),
    { ...register('b', 0, 1), release: older } as Entry,
    batch(0, 0),
    { ...register('b', 3, 1), release } as Entry,
    batch(1, 1),
  )
  expect([results[2], results[4]]).toMatchObject([[{ code: 'UPGRADE_PENDING' }], [1]])
})

test('a consistency check ignores further reports and tie-breaks once it has a result', () => {
  const check: Entry = { type: 'check', voters: ['a'] }
  const report = (index: number): Entry => ({
    type: 'report',
    check: index,
    member: 'a',
    digest: 'x',
  })
  const ruling = (index: number): Entry => ({ type: 'ruling', check: index, digest: 'y' })
  expect(replay(check, report(2), ruling(2)).results).toEqual([true, true, false])
  expect(replay(check, ruling(2), report(2)).results).toEqual([true, true, false])
})

test('checksums of command results are stable across releases', () => {
  const outcomes = [1.5, 'a', Uint8Array.of(0x80), { code: 'COMMAND_THREW', message: '' } as const]
  expect(checksumOutcomes(outcomes)).toMatchInlineSnapshot(`3384854570`)
})

test('a repaired replica does not diverge again if the state references a shared constant', () => {
  const constant = Object.freeze({})
  const versions = new Versions(
    defineMachine({
      initial: () => ({ all: [] as object[] }),
      commands: { add: ({ state }) => state.all.push(constant) },
    }),
  )
  const create = () => new Interpreter(versions, { ran() {}, fired() {}, notMigrated() {} })
  const [source, receiver] = [create(), create()]
  const entries: Entry[] = [register('a', 0, 1), batch(0, 0), { type: 'transfer', source: 'a' }]
  entries.forEach((entry, at) => finish(source.apply(entry, at + 1)))
  finish(receiver.restore(finish(source.snapshot()).chunks))
  const [sent, received] = [source, receiver].map((each) => {
    finish(each.apply(batch(1, 1), 4))
    return Buffer.concat(finish(each.encodeState()).chunks)
  })
  expect(received).toEqual(sent)
})

test('a permanently stopped member with old code does not block a new command', () => {
  const older = describeRelease(new Versions({ ...v1, commands: {} }), { maxResultBytes: 100 })
  const { results } = replay(
    reformat(1),
    { ...register('b', 0, 1), release: older } as Entry,
    { type: 'absence', session: 3, absence: 'closed' },
    batch(0, 0),
    { type: 'absence', session: 3, absence: 'departed' },
    batch(1, 1),
  )
  expect([results[3], results[5]]).toMatchObject([[{ code: 'UPGRADE_PENDING' }], [1]])
})

test('an upgrade reuses the migration dry-run result if the state is unchanged', () => {
  const countRuns = (between: (interpreter: Interpreter) => unknown): number => {
    let runs = 0
    const migrate = (state: { count: number }) => (++runs, state)
    const versions = new Versions(defineMachine({ ...v1, version: 2, previous: v1, migrate }))
    const interpreter = new Interpreter(versions, { ran() {}, fired() {}, notMigrated() {} })
    finish(interpreter.apply(register('a', 0, 1), 1))
    finish(interpreter.apply(register('a', 1, 2), 2))
    finish(interpreter.tryMigration())
    between(interpreter)
    expect(finish(interpreter.apply(UPGRADE, 4))).toBe(true)
    return runs
  }
  const call = { ...batch(0, 0), session: 2 } as Entry
  expect(countRuns(() => {})).toBe(1)
  expect(countRuns((interpreter) => finish(interpreter.apply(call, 3)))).toBe(2)
  expect(countRuns((interpreter) => finish(interpreter.view()))).toBe(2)
})
