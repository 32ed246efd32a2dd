import { expect, test, vi } from 'vitest'
import { Archive } from '../src/archive/archive.ts'
import { type ArchiveFile, formatName } from '../src/archive/names.ts'
import { scanTimeline } from '../src/archive/timelines.ts'
import { damaged } from '../src/base/error.ts'
import { openBackup, requestFullBackup } from '../src/index.ts'
import { seekFull } from '../src/restore/seek.ts'
import { Chain } from '../src/run/chain.ts'
import { NEVER, newBackedUp } from './support.ts'

const timeline = '20300101T000000000Z-00000000'

/**
 * Creates a mock archive that counts how many files are listed and read. Every 5,000th file is a
 * full backup.
 */
function newLargeArchive(length = 5_000) {
  const files = Array.from({ length }, (_, at): ArchiveFile => {
    const metadata = {
      timeline,
      kind: at % 5_000 === 0 ? 'full' : 'changes',
      after: at || 1,
      revision: at + 1,
      time: at,
    } as const
    return { ...metadata, name: formatName(metadata), bytes: 1 }
  })
  const counts = { listed: 0, read: 0 }
  const archive = {
    async *listFiles(_: string, { fromRevision = 0 }) {
      for (const file of files.filter(({ revision }) => revision >= fromRevision)) {
        counts.listed++
        yield file
      }
    },
    readHeader: async () => ({ repeatedTimes: null }),
    verify: Archive.prototype.verify,
    async open(name: string) {
      if (name.endsWith('.heartbeat')) throw damaged(name, 'is missing')
      counts.read++
      return { header: { previous: null }, body: [], async [Symbol.asyncDispose]() {} }
    },
  }
  return { files, counts, archive: archive as unknown as Archive }
}

test('the summary of a timeline with 5,000 files stays small', async () => {
  const summary = await scanTimeline(newLargeArchive().archive, timeline, { signal: NEVER })
  expect(summary).toMatchObject({ files: 5_000, spans: [{ last: { revision: 5_000 } }] })
  expect(JSON.stringify(summary).length).toBeLessThan(2_000)
})

test.for([
  { revision: 23_000, time: Infinity },
  { revision: Infinity, time: 23_000 },
  { revision: Infinity, time: 20_000 },
])(
  'finds the full backup for the restore target %o without listing the entire archive',
  async (target) => {
    const { archive, files, counts } = newLargeArchive(40_000)
    const recent = { name: timeline, fulls: [files[35_000]], last: files.at(-1) }
    expect(await seekFull({ archive, signal: NEVER } as never, recent as never, target)).toBe(
      files[20_000],
    )
    expect(counts.listed).toBeLessThan(10_000)
  },
)

test('verifies a long backup chain in batches', async () => {
  const { archive, files, counts } = newLargeArchive()
  const chain = new Chain(archive, { full: files[0]!, changes: files.slice(1), isSizeKnown: true })
  const lost = files.pop()!
  await chain.verifyChanges(NEVER)
  expect(counts).toEqual({ listed: 2_001, read: 200 })
  await chain.verifyChanges(NEVER)
  await expect(chain.verifyChanges(NEVER)).rejects.toThrow(`${lost.name} is missing`)
})

test('restoring the latest state does not list files older than the last full backup', async () => {
  const { client, to: from, agent } = await newBackedUp()
  const { revision } = await requestFullBackup(client)
  await agent.close()
  using listing = vi.spyOn(Archive.prototype, 'listFiles')
  await using _ = await openBackup({ from })
  expect(new Set(listing.mock.calls.map(([, range]) => range.fromRevision))).toEqual(
    new Set([revision]),
  )
})
