/** The decisions that a node makes from its stored data, for states that are hard to produce. */
import { describe, expect, test } from 'vitest'
import type { DurableSnapshotMeta } from '../../src/contracts/durable-state-machine.ts'
import type { Stored } from '../../src/contracts/storage.ts'
import { checkBumps, raise, raiseTo } from '../../src/node/offline/raise.ts'
import { withClusterId } from '../../src/node/snapshots/durable-state.ts'
import {
  encodeSyncPoint,
  findUnverifiedCommands,
  loadSyncPoint,
  replayToSyncPoint,
} from '../../src/node/snapshots/sync-point.ts'
import {
  advertisedAddress,
  findMembershipMistake,
} from '../../src/node/startup/initial-membership.ts'
import {
  checkStateOwner,
  findMissingSafeguard,
  mayBeSameCluster,
} from '../../src/node/startup/owner.ts'
import type { Environment } from '../../src/platform/environment.ts'
import { bootstrapMembership, type Membership } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import {
  type At,
  commands,
  membershipEntry,
  position,
  voters,
  without,
} from '../support/messages.ts'
import { SyncedListMachine } from '../support/synced-machine.ts'
import { TestStorage } from '../support/world.ts'

const THREE = voters('a', 'b', 'c')
const EMPTY = new Disk().load()
const metaAt = (at: At, fields: Partial<DurableSnapshotMeta> = {}): DurableSnapshotMeta => ({
  position: position(at),
  membership: THREE,
  membershipIndex: 1,
  ...fields,
})
/** Entries 2 to 4 have term 2, and entries 5 to 500 have term 3. Entry 8 is committed. */
const LOG: Stored = {
  ...EMPTY,
  hardState: { term: 3, votedFor: null, commitIndex: 8 },
  termRuns: [1, 2, 5].map((from, at) => ({ from, term: at + 1 })),
  lastIndex: 500,
  memberships: [membershipEntry(1, 1, THREE)],
  owner: { node: 'a', cluster: 7 },
}
const compactedTo = (index: number): Stored => ({
  ...LOG,
  compacted: { term: 3, index },
  termRuns: [{ from: index + 1, term: 3 }],
  memberships: [],
})
const committedTo = (commitIndex: number, stored = LOG): Stored => ({
  ...stored,
  hardState: { ...LOG.hardState, commitIndex },
})

describe('a durable state', () => {
  test.each<[string, Stored, DurableSnapshotMeta]>([
    ['is empty, like the storage', EMPTY, metaAt([0, 0])],
    ['was received just after the first term was stored', committedTo(0, EMPTY), metaAt([3, 9])],
    ['has a storage with only a log', { ...LOG, hardState: EMPTY.hardState }, metaAt([3, 9])],
    ['has a storage with only a snapshot', { ...EMPTY, snapshot: metaAt([3, 9]) }, metaAt([3, 9])],
    ['has the cluster id of the storage', LOG, metaAt([9, 4], { clusterId: 7 })],
    ['has an id that the storage lacks', { ...LOG, owner: null }, metaAt([3, 6], { clusterId: 9 })],
    ['ends at the last entry of a term', LOG, metaAt([2, 4])],
    ['ends at the first entry of a term', LOG, metaAt([3, 5])],
    ['is ahead of the commit index, in the same term', LOG, metaAt([3, 20])],
    ['replaces uncommitted entries', LOG, metaAt([4, 20])],
    ['differs before the cluster id is committed', committedTo(1), metaAt([0, 5])],
    ['ends at the compacted entry', compactedTo(8), metaAt([3, 8])],
    ['ends before the compacted entry', compactedTo(8), metaAt([2, 4])],
  ])('is accepted if it %s', (_, stored, state) => {
    expect(() => checkStateOwner(stored, state)).not.toThrow()
  })

  test.each<[string, Stored, DurableSnapshotMeta]>([
    ['an earlier term at a committed index', LOG, metaAt([2, 5])],
    ['a later term at a committed index', LOG, metaAt([3, 4])],
    ['another term at the entry with the cluster id', LOG, metaAt([3, 2])],
    ['another term at the compacted entry', compactedTo(8), metaAt([4, 8])],
    ['an earlier term beyond the commit index', LOG, metaAt([2, 20])],
    ['no member in common with the log', LOG, metaAt([3, 6], { membership: voters('x') })],
  ])('without a cluster id is rejected if it has %s', (_, stored, state) => {
    expect(() => checkStateOwner(stored, state)).toThrow('belong to different clusters')
  })

  test.each<[Membership, Membership, boolean]>([
    [voters('a', 'b'), voters('b', 'x'), true],
    [without('c'), voters('c'), true],
    [voters(), THREE, true],
    [THREE, voters('x'), false],
  ])('may belong to a log with a common member, present or removed (%#)', (a, b, expected) => {
    expect([mayBeSameCluster(a, b), mayBeSameCluster(b, a)]).toEqual([expected, expected])
  })

  test.each<[Stored['owner'], number, boolean]>([
    [LOG.owner, 2, true],
    [LOG.owner, 1, false],
    [{ node: 'a', cluster: null }, 2, false],
    [null, 2, false],
  ])(
    'with the owner %o, at index %i, is expected to have a cluster id: %s',
    (owner, index, has) => {
      const meta = metaAt([2, index])
      expect(findMissingSafeguard({ ...LOG, owner: owner ?? null }, meta) !== null).toBe(has)
      expect(withClusterId(meta, owner?.cluster ?? null)).toStrictEqual(
        has ? { ...meta, clusterId: 7 } : meta,
      )
    },
  )
})

describe('a sync point', () => {
  const POINT = metaAt([3, 300], { clusterId: 7 })
  const machineWith = (durableIndex: number, fields: object = {}, node = 'a') =>
    new SyncedListMachine({
      state: [],
      durableIndex,
      syncPoint: encodeSyncPoint(node, { ...POINT, ...fields }),
    })

  test.each([POINT, metaAt([3, 300])])('is loaded with exactly its saved metadata (%#)', (meta) => {
    const syncPoint = encodeSyncPoint('a', { ...meta, dataIndex: 300, commandIndex: 0 })
    const machine = new SyncedListMachine({ state: [], durableIndex: 500, syncPoint })
    expect(loadSyncPoint(LOG, machine, 'a')).toStrictEqual(meta)
  })

  test.each([undefined, null, ''])('is absent if the state machine returns %j', (syncPoint) => {
    const machine = Object.assign(new SyncedListMachine(), { syncPoint })
    expect(loadSyncPoint(LOG, machine, 'a')).toBeNull()
  })

  test.each([{ format: 2 }, { position: { term: 3, index: '300' } }, { membership: {} }])(
    'is rejected if it has %j',
    (fields) => {
      expect(() => loadSyncPoint(LOG, machineWith(300, fields), 'a')).toThrow(
        expect.objectContaining({ code: 'WRONG_STORAGE', cause: expect.any(Error) }),
      )
    },
  )

  test('of another cluster is tolerated only as the remains of an interrupted restore', () => {
    const load = (snapshotIndex: number, durableIndex: number, node = 'x') => {
      const stored = { ...LOG, snapshot: metaAt([3, snapshotIndex]) }
      return loadSyncPoint(stored, machineWith(durableIndex, { clusterId: 9 }, node), 'a')
    }
    expect(load(300, 300)).toBeNull()
    expect(() => load(300, 301)).toThrow('different clusters')
    expect(() => load(301, 300)).toThrow('different clusters')
    expect(() => load(300, 300, 'a')).toThrow('different clusters')
  })

  test('may be ahead of the log, unless the data is further ahead', () => {
    const stored = { ...LOG, lastIndex: 10, snapshot: metaAt([3, 9]) }
    expect(loadSyncPoint(stored, machineWith(300), 'a')).toEqual(POINT)
    expect(() => loadSyncPoint(stored, machineWith(301), 'a')).toThrow('the log ends at 300')
  })

  test('is ignored if the storage has a later snapshot, which the data may have reached', () => {
    const stored = { ...LOG, lastIndex: 10, snapshot: metaAt([3, 400]) }
    expect(loadSyncPoint(stored, machineWith(400), 'a')).toBeNull()
  })

  test('does not cause a replay for a state machine that stores no index', () => {
    expect(findUnverifiedCommands(LOG, machineWith(0, { commandIndex: 300 }))).not.toBeNull()
  })

  test('causes a replay of only the commands that the data may lack', async () => {
    const disk = new Disk()
    const entries = [...commands(1, 1, 1), membershipEntry(3, 1, THREE), ...commands(4, 1, 1)]
    disk.append({ reset: null, entries, hardState: null })
    const machine = machineWith(1, { commandIndex: 4 })
    await replayToSyncPoint(new TestStorage(disk), disk.load(), machine)
    expect(machine.applied).toEqual([2, 4])
  })

  test.each([
    [200, 300, true],
    [199, 199, false],
    [300, 400, false],
  ])('accepts data up to %i if the log starts after %i (warns: %s)', (index, compacted, warns) => {
    const [stored, machine] = [compactedTo(compacted), machineWith(index, { commandIndex: 300 })]
    expect(loadSyncPoint(stored, machine, 'a')).toEqual(POINT)
    expect(findUnverifiedCommands(stored, machine) !== null).toBe(warns)
  })

  test.each([{ commandIndex: 300 }, { dataIndex: 200 }])(
    'with %o rejects data that ends at 199',
    (fields) => {
      expect(() => loadSyncPoint(compactedTo(200), machineWith(199, fields), 'a')).toThrow(
        expect.objectContaining({ code: 'STATE_MISSING' }),
      )
    },
  )
})

describe('the membership option', () => {
  const history = (...memberships: readonly Membership[]): Stored => ({
    ...LOG,
    memberships: memberships.map((membership, at) => membershipEntry(at + 1, 1, membership)),
  })
  const compacted = { ...history(), snapshot: metaAt([3, 9], { membershipIndex: 6 }) }
  const GROWN = history(voters('a'), voters('a', 'b'), THREE)
  const mistakeIn = (membership: Membership, stored: Stored) =>
    findMembershipMistake({ id: 'a', membership }, stored)

  test.each<[string, Membership, Stored]>([
    ['replaces a member', voters('a', 'b', 'x'), GROWN],
    [
      'gives the address of a member to another id',
      bootstrapMembership(THREE.peers.with(2, { id: 'x', address: 'at-c' })),
      GROWN,
    ],
    ['was in effect only in between', voters('a', 'b'), GROWN],
    ['has a node that a compacted log never had', voters('a', 'x'), compacted],
  ])('causes a warning that does not mention addresses if it %s', (_, membership, stored) => {
    expect(mistakeIn(membership, stored)).toMatch(/c at at-c\. To add or remove members/)
  })

  test('causes a warning that mentions addresses if one of them differs', () => {
    const membership = bootstrapMembership(THREE.peers.with(1, { id: 'b', address: '' }))
    expect(mistakeIn(membership, GROWN)).toMatch(/\(a at at-a, b, c at at-c\).*listed addresses/)
  })

  test('is compared with the latest membership, in the log or in the snapshot', () => {
    const older = { ...compacted, memberships: [membershipEntry(2, 2, voters('a'))] }
    const newer = { ...compacted, memberships: [membershipEntry(10, 3, voters('a'))] }
    expect(mistakeIn(voters('x'), older)).toContain('c at at-c. To add')
    expect(mistakeIn(voters('x'), newer)).toContain('is a at at-a. To add')
  })

  test('is not compared with a discarded snapshot', () => {
    const snapshot = metaAt([0, 0], { membership: voters(), membershipIndex: 0 })
    expect(mistakeIn(THREE, { ...EMPTY, snapshot })).toBeNull()
  })

  test('an empty address replaces only the address of a node without peers', () => {
    const stores = [history(THREE, THREE, voters('a')), GROWN, EMPTY]
    expect(stores.map((stored) => advertisedAddress('', stored))).toEqual(['', null, null])
  })
})

describe('a counter after a restore', () => {
  const afterOneSecond = { timeOfDay: () => Date.UTC(2025, 0, 1, 0, 0, 1) } as Environment
  const afterTwoSeconds = { timeOfDay: () => Date.UTC(2025, 0, 1, 0, 0, 2) } as Environment

  test.each([
    ['follows the wall clock', 5, undefined, afterTwoSeconds, 2e6],
    ['rises as far as in a recovery', 999_000, undefined, afterOneSecond, 1_999_000],
    ['takes a large step if it has reached the clock', 1e6, undefined, afterOneSecond, 1e6 + 1e9],
    ['takes a large step without a wall clock', 5, undefined, {} as Environment, 5 + 1e9],
    ['grows by exactly the given bump', 5, 7, afterOneSecond, 12],
    ['stays the same with a bump of 0', 5, 0, afterOneSecond, 5],
  ])('%s', (_, last, bump, environment, expected) => {
    expect(raise(last, bump, environment)).toBe(expected)
  })

  test('must remain a safe integer, and never decreases', () => {
    expect(() => raiseTo(0, Number.MAX_SAFE_INTEGER, 1)).toThrow(RangeError)
    expect(() => checkBumps({ bumpRevision: undefined, bumpTerm: -1 })).toThrow('bumpTerm')
  })
})
