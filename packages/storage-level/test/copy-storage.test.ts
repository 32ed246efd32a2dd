import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { bootstrapMembership, copyStorage, type Entry, type Storage } from '@coracle/raft-core'
import { encodeMembership } from '@coracle/raft-core/internal'
import { fileStorage } from '@coracle/storage-file'
import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { levelStorage } from '../src/index.ts'

const KINDS = ['memory', 'level', 'file'] as const
type Kind = (typeof KINDS)[number]
type Open = () => Storage

async function createEmpty(kind: Kind): Promise<Open> {
  if (kind === 'memory') {
    const disk = memoryDisk()
    return () => disk.open()
  }
  const location = await mkdtemp(join(tmpdir(), 'copy-storage-'))
  onTestFinished(() => rm(location, { recursive: true }))
  return () => (kind === 'level' ? levelStorage : fileStorage)({ location, fsync: false })
}

async function createFilled(kind: Kind): Promise<Open> {
  const open = await createEmpty(kind)
  await using storage = open()
  await storage.load()
  const membership = bootstrapMembership([{ id: 'a', address: 'a:1' }])
  const position = { index: 11, term: 2 }
  const chunks = Readable.from([randomBytes(300_000)])
  await storage.writeSnapshot({ position, membership, membershipIndex: 1 }, chunks)
  await storage.append({
    reset: { index: 10, term: 1 },
    entries: [
      { ...position, type: 'command', data: randomBytes(70_000) },
      { index: 12, term: 3, type: 'membership', data: encodeMembership(membership) },
    ],
    hardState: { term: 4, votedFor: 'b', commitIndex: 11 },
    owner: { node: 'a', cluster: 77 },
  })
  return open
}

function comparable(entry: Entry): object {
  return { ...entry, data: Buffer.from(entry.data).toString('hex') }
}

async function contentOf(open: Open): Promise<object> {
  await using storage = open()
  const stored = await storage.load()
  return {
    ...stored,
    memberships: stored.memberships.map(comparable),
    entries: (await storage.entries(11, 13, { maxBytes: 1 << 20 })).map(comparable),
    state: (await buffer((await storage.readSnapshot())!.chunks)).toString('hex'),
  }
}

async function copy(source: Open, target: Open): Promise<void> {
  await using from = source()
  await using to = target()
  await copyStorage(from, to)
}

describe.each(KINDS)('copyStorage with %s storage', (kind) => {
  test.each(KINDS)('copies all data to %s storage', async (targetKind) => {
    const [source, target] = [await createFilled(kind), await createEmpty(targetKind)]
    const before = await contentOf(source)
    await copy(source, target)
    expect([await contentOf(source), await contentOf(target)]).toEqual([before, before])
    await expect(copy(source, target)).rejects.toThrow('the target is not empty')
  })

  test.each(['readSnapshot', 'entries'] as const)(
    'detects an incomplete copy after %s fails',
    async (method) => {
      const [source, target] = [await createFilled('memory'), await createEmpty(kind)]
      const failing = source()
      vi.spyOn(failing, method).mockRejectedValue(new Error('read error'))
      await expect(copy(() => failing, target)).rejects.toThrow('read error')
      await expect(copy(target, memoryStorage)).rejects.toThrow('incomplete copy')
    },
  )

  test('rejects a source that is in use', async () => {
    const source = await createFilled(kind)
    await using running = source()
    await running.load()
    await expect(copyStorage(running, memoryStorage())).rejects.toThrow('loaded only once')
    await expect(copy(source, memoryStorage)).rejects.toThrow('in use')
  })
})
