import { describe, expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import { collect } from '../../src/conformance/check.ts'
import { StorageError } from '../../src/contracts/storage-error.ts'
import { decodeBackup, encodeBackup } from '../../src/node/backup/backup-format.ts'
import { positionIn } from '../../src/group-host/position.ts'
import {
  asCreated,
  asDeleted,
  hasPendingWork,
  isUnloaded,
  recordOf,
  withTombstone,
} from '../../src/group-host/records.ts'
import { readStoredView } from '../../src/group-host/stored-view.ts'
import { UnloadedRecords } from '../../src/group-host/unloaded-records.ts'
import { bootstrapMembership, INITIAL_HARD_STATE } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import { membershipEntry, read, text } from '../support/messages.ts'
import { TestStorage } from '../support/world.ts'
import { blank, gone, NONE, peersOf, running, stopped, view } from './reports.ts'

const [G, H] = [view(), view('a b c', { id: 'h' })]
const REBUILD = { identity: 'g', move: { to: 'a' } }

describe('a stored record', () => {
  const parse = (record: object | null, hasStorage = true) =>
    recordOf({ name: 'room', hasStorage, record: record && JSON.stringify(record) })

  test('is missing for a group that was created or deleted without a host', () => {
    const expected = { generation: 0, deleted: [], predatesHost: true }
    expect(parse(null)).toEqual({ ...expected, state: 'live' })
    expect(parse(null, false)).toEqual({ ...expected, state: 'gone' })
    expect(parse({})).toEqual({ ...expected, state: 'live', predatesHost: false })
  })

  test('describes no replica if the data is deleted', () => {
    expect(parse(stopped(G, { unloadedIn: 1 }), false).state).toBe('gone')
  })

  test.each([undefined, 1])('keeps a pending deletion of release 0.8 (epoch %s)', (unloadedIn) => {
    const record = gone({ deleted: [view('a', { id: 'f' }), G, H], unloadedIn })
    const pending = (isDeleting: boolean) =>
      parse({ ...record, isDeleting }).deleted.flatMap(({ id, isPending }) => (isPending ? id : []))
    expect([pending(true), pending(false)]).toEqual([['h'], []])
  })

  test('counts as unloaded only for a live replica of the current epoch', () => {
    expect(isUnloaded(stopped(G, { unloadedIn: 1 }), 1)).toBe(true)
    expect(isUnloaded(stopped(G, { unloadedIn: 1 }), 2)).toBe(false)
    expect(isUnloaded(gone({ unloadedIn: 1 }), 1)).toBe(false)
    expect(isUnloaded(stopped(G), undefined)).toBe(false)
  })

  test('has pending work during a rebuild or an unconfirmed deletion', () => {
    const changes = [
      { rebuild: REBUILD },
      { deleted: [G, { ...H, isPending: true }] },
      { deleted: [G] },
    ]
    expect(changes.map((fields) => hasPendingWork(gone(fields)))).toEqual([true, true, false])
  })
})

describe('a tombstone', () => {
  test('replaces only what the record knows about the same group', () => {
    const later = { ...G, index: 9 }
    expect(withTombstone(gone({ left: G, deleted: [G, H] }), later)).toEqual(
      gone({ deleted: [H, later] }),
    )
    expect(withTombstone(gone({ left: H }), G).left).toEqual(H)
  })

  test('displaces the oldest of eight others', () => {
    const deleted = Array.from('12345678', (id) => view('a', { id }))
    expect(withTombstone(gone({ deleted }), G).deleted).toEqual([...deleted.slice(1), G])
  })

  test('uses up the generation that its group has given to the process', () => {
    const tombstone = view('a~2 b~5')
    const record = (generation: number) => stopped(G, { generation, rebuild: REBUILD })
    expect(asDeleted(record(0), tombstone, 'a')).toEqual({
      generation: 2,
      state: 'gone',
      deleted: [tombstone],
    })
    expect(asDeleted(record(3), tombstone, 'a').generation).toBe(3)
  })

  test('is inherited by a new replica, unless the process already has it', () => {
    const fields = { generation: 1, state: 'live' } as const
    const sources = [null, gone({ deleted: [{ ...G, isPending: true }, H] })]
    expect(asCreated(gone({ deleted: [G] }), fields, sources).deleted).toEqual([G, H])
  })
})

test('a process remembers the group that it has left until it joins that group again', () => {
  const leftAfter = (identity?: typeof G) =>
    asCreated(gone({ left: G }), { generation: 1, state: 'live', identity }, []).left
  expect([leftAfter(G), leftAfter(H), leftAfter()]).toEqual([undefined, G, G])
})

test('only a running or unloaded replica reports a log position', () => {
  expect([NONE, gone(), stopped(G), running(G)].map((each) => positionIn(each, false))).toEqual([
    null,
    false,
    true,
    '1 2 5',
  ])
  expect([positionIn(stopped(G), true), positionIn(stopped(undefined), true)]).toEqual([
    '1 2 5',
    true,
  ])
})

test('the unloaded records count the groups of each process', () => {
  const records = new UnloadedRecords()
  const counts = () => Array.from('abc', (id) => records.countWith((process) => process === id))
  const pair = stopped(view('a b~1'))
  for (const name of ['one', 'two']) records.add(name, pair)
  records.add('three', stopped(view('a b~1', { learners: ['c'] }), { needsLeader: true }))
  expect(counts()).toEqual([3, 3, 1])
  expect(['one', 'three'].map((name) => records.peek(name)?.needsLeader)).toEqual([false, true])
  expect([records.take('one'), records.take('one'), records.get('one')]).toEqual([
    pair,
    undefined,
    undefined,
  ])
  expect(counts()).toEqual([2, 2, 1])
  records.take('two')
  expect([counts(), [...records.names()]]).toEqual([[1, 1, 1], ['three']])
})

describe('the view of a stopped replica', () => {
  const membership = bootstrapMembership(peersOf('ab'))

  function storageWith({ snapshotIndex = 1, compacted = 0, commitIndex = 0 }): TestStorage {
    const disk = new Disk()
    const position = { term: 3, index: snapshotIndex }
    disk.snapshot = { meta: { position, membership, membershipIndex: 1 }, bytes: text('') }
    disk.owner = { node: 'a', cluster: 7 }
    const reset = compacted === 0 ? null : { term: 3, index: compacted }
    disk.append({ reset, entries: [], hardState: { ...INITIAL_HARD_STATE, commitIndex } })
    return new TestStorage(disk)
  }

  test.each([
    [{ commitIndex: 1 }, { cluster: null, term: 3, index: 1 }],
    [
      { snapshotIndex: 4, commitIndex: 2 },
      { cluster: 7, term: 3, index: 4 },
    ],
    [
      { snapshotIndex: 4, compacted: 4 },
      { cluster: 7, term: 3, index: 4 },
    ],
  ])('with %o has %o', async (stored, expected) => {
    expect(await readStoredView(storageWith(stored), 'a', blank())).toMatchObject({
      view: { id: 'g', voters: ['a', 'b'], ...expected },
      log: 'readable',
    })
  })

  test('has the last entry and the latest membership of its log', async () => {
    const storage = storageWith({ compacted: 1 })
    const entries = ['abc', 'abd'].map((ids, at) =>
      membershipEntry(2 + at, 4, bootstrapMembership(peersOf(ids))),
    )
    storage.disk.append({ reset: null, entries, hardState: null })
    const voters = ['a', 'b', 'd']
    expect((await readStoredView(storage, 'a', G)).view).toMatchObject({
      voters,
      replicas: voters,
      term: 4,
      index: 3,
    })
  })

  test('keeps a known cluster id', async () => {
    expect((await readStoredView(storageWith({}), 'a', G)).view?.cluster).toBe(1)
  })

  test('has the known members and no entries if the log is empty', async () => {
    const empty = new TestStorage(new Disk())
    expect(await readStoredView(empty, 'a', G)).toEqual({
      view: { ...G, term: 0, index: 0 },
      log: 'readable',
    })
    expect(await readStoredView(empty, 'a', undefined)).toEqual({ log: 'readable' })
  })

  test.each([
    [new StorageError('CORRUPT', 'a bad checksum', { location: 'a' }), 'corrupt'],
    [new StorageError('IO_FAILED', 'a failed read', { location: 'a' }), undefined],
    [Object.assign(new Error('another error'), { code: 'CORRUPT' }), undefined],
  ])('after %s reports the log as %s', async (reason, log) => {
    const storage = Object.assign(storageWith({}), { load: () => Promise.reject(reason) })
    expect(await readStoredView(storage, 'a', G)).toEqual({ view: G, log })
  })
})

test.each(['', 'state'])('a backup of %j keeps its position and its snapshot', async (state) => {
  const decoded: unknown[] = []
  const backup = await collect(encodeBackup({ term: 3, index: 7 }, stream([text(state)])))
  await decodeBackup(stream([backup]), async (position, chunks) => {
    decoded.push(position, read(await collect(chunks)))
  })
  expect(decoded).toEqual([{ term: 3, index: 7 }, state])
})

test('a backup of a later release is rejected before its snapshot is used', async () => {
  const backup = stream([text('coracle group 2\n'.padEnd(100))])
  await expect(decodeBackup(backup, async () => {})).rejects.toThrow('from a later release')
})
