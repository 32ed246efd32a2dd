import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openStorage } from '../../../src/member/start/storage.ts'

let dataDir = ''
beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'coracle-'))
})
afterEach(() => rm(dataDir, { recursive: true }))

test.each([
  ['file', 'level', 'manifest'],
  ['level', 'file', 'CURRENT'],
] as const)(
  'a data directory created with --storage=%s keeps its backend when opened with --storage=%s',
  async (storage, other, file) => {
    const hardState = { term: 7, votedFor: 'a', commitIndex: 0 }
    {
      await using begun = await openStorage(
        { dataDir, storage, fsync: true },
        { createIfMissing: true },
      )
      await begun.load()
      await begun.append({ reset: null, entries: [], hardState })
      await begun.defragment()
    }
    expect(await readdir(join(dataDir, 'raft'))).toContain(file)
    await using found = await openStorage({ dataDir, storage: other, fsync: true })
    expect((await found.load()).hardState).toEqual(hardState)
  },
)

test('both storage backends fail to load if the Raft log is missing', async () => {
  for (const storage of ['file', 'level'] as const) {
    await using lost = await openStorage({ dataDir, storage, fsync: true })
    await expect(lost.load()).rejects.toMatchObject({ code: 'CORRUPT' })
  }
})
