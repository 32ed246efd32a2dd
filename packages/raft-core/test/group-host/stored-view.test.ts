import { describe, expect, test } from 'vitest'
import { StorageError } from '../../src/contracts/storage-error.ts'
import type { Storage } from '../../src/contracts/storage.ts'
import { readStoredView } from '../../src/group-host/replicas/stored-view.ts'
import { bootstrapMembership, INITIAL_HARD_STATE } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import { membershipEntry, text, voters } from '../support/messages.ts'
import { TestStorage } from '../support/world.ts'
import { unwritten, peersOf, view } from './reports.ts'

const G = view()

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
    expect(await readStoredView(storageWith(stored), 'a', unwritten())).toMatchObject({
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
    const latest = ['a', 'b', 'd']
    expect((await readStoredView(storage, 'a', G)).view).toMatchObject({
      voters: latest,
      replicas: latest,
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

test.each([
  ['is part of the log', { term: 3, index: 2 }, { term: 3, index: 3, voters: ['a', 'b', 'x'] }],
  ['is beyond the log', { term: 5, index: 4 }, { term: 5, index: 4, voters: ['a', 'b'] }],
  ['conflicts with the log', { term: 5, index: 2 }, { term: 5, index: 2, voters: ['a', 'b'] }],
])(
  'the stored view matches the state after a restart if the snapshot %s',
  async (_, position, expected) => {
    const disk = new Disk()
    const entries = [
      membershipEntry(1, 1, voters('a', 'b', 'c')),
      membershipEntry(2, 3, voters('a', 'b')),
      membershipEntry(3, 3, voters('a', 'b', 'x')),
    ]
    disk.append({ reset: null, entries, hardState: null })
    const meta = { position, membership: voters('a', 'b'), membershipIndex: 2 }
    disk.snapshot = { meta, bytes: new Uint8Array() }
    const storage = { load: async () => disk.load(), [Symbol.asyncDispose]: async () => {} }
    const { view } = await readStoredView(storage as unknown as Storage, 'a', undefined)
    expect(view).toMatchObject(expected)
  },
)
