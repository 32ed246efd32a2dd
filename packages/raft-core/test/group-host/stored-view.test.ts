import { expect, test } from 'vitest'
import type { Storage } from '../../src/contracts/storage.ts'
import { readStoredView } from '../../src/group-host/stored-view.ts'
import { Disk } from '../support/disk.ts'
import { membershipEntry, voters } from '../support/messages.ts'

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
