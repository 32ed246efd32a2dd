import { expect, test } from 'vitest'
import { MIGRATION_RECORDS } from '../src/cluster/record-codec.ts'
import { type KvStateMachine, kvStateMachine } from '../src/index.ts'
import {
  encodeMigrationCommand,
  type MigrationReplay,
  type MigrationTransition,
} from '../src/migration/migration-codec.ts'
import { isLeaseHeld, migrationOf } from '../src/migration/migration-state.ts'
import { encodeSnapshot } from '../src/snapshot/snapshot-codec.ts'
import { apply, applyPut, del, op, pairs, read } from './requests.ts'

function succeeds(machine: KvStateMachine, entries: readonly Uint8Array[]): boolean {
  const results = machine.apply(entries.map((data) => ({ index: 1, term: 1, data })))
  return results.every((result) => result.type === 'txn' && result.succeeded)
}

function replay(fields: Partial<MigrationReplay>, maxBytes = 1 << 20): readonly Uint8Array[] {
  return encodeMigrationCommand(
    { type: 'replay', granted: [], after: 1, revisions: [], ended: [], ...fields },
    maxBytes,
  )
}

function enter(
  phase: MigrationTransition['phase'],
  epoch: number,
  revision = 0,
): readonly Uint8Array[] {
  return encodeMigrationCommand(
    { type: 'transition', phase, epoch, revision, source: 'abc', sourceUrls: ['http://old'] },
    1 << 20,
  )
}

function following(): KvStateMachine {
  const machine = kvStateMachine()
  expect(succeeds(machine, enter('following', 0))).toBe(true)
  return machine
}

const deletion = (key: string) => ({ type: 'delete-range', request: del(key) }) as const
const held = (machine: KvStateMachine): bigint[] =>
  machine
    .leases()
    .filter((lease) => isLeaseHeld(migrationOf(machine), lease))
    .map(({ id }) => id)

test('a batch of revisions from the source cluster is applied exactly once', () => {
  const machine = following()
  const entries = replay({ revisions: [[op.put('a', '1'), op.put('b', '2')], [deletion('a')]] })
  expect([succeeds(machine, entries), succeeds(machine, entries)]).toEqual([true, false])
  expect(machine.revision).toBe(3)
  expect(pairs(read(machine, 'a', 'z', { revision: 2 }))).toEqual(['a=1', 'b=2'])
  expect(pairs(read(machine, 'a', 'z'))).toEqual(['b=2'])
})

test('replication stops if the source cluster deletes a key that the target does not have', () => {
  const machine = following()
  expect(succeeds(machine, replay({ revisions: [[deletion('a')], [op.put('b')]] }))).toBe(false)
  expect(machine.revision).toBe(1)
})

test('a revision that is split across several Raft log entries is applied atomically', async () => {
  const machine = following()
  const puts = Array.from({ length: 3_000 }, (_, i) => op.put(`k${i}`, '\u00ef\u00bb\u00bf\0'))
  const entries = replay({ revisions: [puts] }, 10_000)
  expect(Math.max(...entries.map(({ length }) => length))).toBe(10_000)
  expect(succeeds(machine, entries.slice(0, 3))).toBe(true)
  const other = replay({ revisions: [puts.toReversed()] }, 10_000)
  expect(succeeds(machine, other.slice(3))).toBe(false)
  expect(machine.keyCount).toBe(0)
  const restored = kvStateMachine()
  await restored.restore(machine.snapshot())
  for (const each of [machine, restored]) {
    expect(succeeds(each, entries.slice(3))).toBe(true)
    expect(each).toMatchObject({ revision: 2, keyCount: 3_000 })
    expect(each.member(MIGRATION_RECORDS.parts)).toBeNull()
  }
  expect(restored.hash()).toBe(machine.hash())
})

test('cutover is rejected unless the epoch and revision match', () => {
  const machine = following()
  expect(succeeds(machine, enter('switched', 0))).toBe(false)
  expect(succeeds(machine, enter('switched', 1, 2))).toBe(false)
  expect(succeeds(machine, enter('switched', 1, 1))).toBe(true)
  expect(migrationOf(machine)).toMatchObject({
    phase: 'switched',
    epoch: 2,
    sourceUrls: ['http://old'],
  })
  expect(succeeds(machine, replay({ revisions: [[op.put('a')]] }))).toBe(false)
})

test('leases copied from the source cluster do not expire during a migration', () => {
  const machine = following()
  const granted = [1n, 2n, 3n].map((id) => ({ id, ttl: 5 }))
  succeeds(
    machine,
    replay({ granted, revisions: [[op.put('a', '', { lease: 1n })]], ended: [1n, 3n] }),
  )
  succeeds(machine, enter('switched', 1))
  expect(held(machine)).toEqual([1n, 2n])
  apply(machine, { type: 'lease-renew', request: { ids: [2n] } })
  apply(machine, { type: 'lease-grant', request: { id: 4n, ttl: 5 } })
  succeeds(machine, replay({ granted: [{ id: 5n, ttl: 5 }], ended: [4n] }))
  expect(held(machine)).toEqual([1n, 5n])
  const before = machine.leases()
  succeeds(machine, enter('finished', 2))
  expect(held(machine)).toEqual([])
  expect(machine.leases().map((lease) => !before.includes(lease))).toEqual([
    true,
    false,
    false,
    true,
  ])
})

test('a cluster copied for migration does not expire leases before its first write', async () => {
  const source = kvStateMachine()
  apply(source, { type: 'lease-grant', request: { id: 1n, ttl: 5 } })
  const contents = source.cooperative({ schedule: queueMicrotask, now: () => 0 }).contents()
  const copy = kvStateMachine()
  await copy.restore(encodeSnapshot({ ...contents, migration: 'copied' }))
  expect(held(copy)).toEqual([1n])
  applyPut(copy, 'a')
  expect(held(copy)).toEqual([])
})
