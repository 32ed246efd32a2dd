/** Verifies that everything is synced in time, since a test cannot cause a real power loss. */
import * as fs from 'node:fs'
import { rename } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership } from '@coracle/raft-core'
import { beforeEach, expect, test, vi } from 'vitest'
import { fileStateFiles, fileStorage } from '../src/index.ts'
import { batchOf, testDirectory } from './support.ts'

vi.mock('node:fs', { spy: true })
vi.mock('node:fs/promises', { spy: true })

const directory = testDirectory()
/** The content of each file and the entries of each directory as of their last sync, by inode. */
const synced = new Map<bigint, string>()
const inodeOf = (path: string): bigint => fs.statSync(path, { bigint: true }).ino

function pathsIn(parent: string): string[] {
  const names = fs.readdirSync(parent).filter((name) => !name.startsWith('lock-'))
  return names.map((name) => join(parent, name))
}

const entryOf = (path: string): string => `/${basename(path)}=${inodeOf(path)}/`

function contentOf(path: string): string {
  if (fs.statSync(path).isFile()) return fs.readFileSync(path, 'latin1')
  return pathsIn(path).map(entryOf).join()
}

/** Lists the files that a power loss could change or remove. */
function unsynced(): string[] {
  const isListed = (parent: string, path: string) =>
    synced.get(inodeOf(parent))?.includes(entryOf(path))
  const { root, data } = directory
  return pathsIn(data).flatMap((path) => [
    ...(synced.get(inodeOf(path)) === contentOf(path) ? [] : [`the data of ${basename(path)}`]),
    ...(path.endsWith('.new') || (isListed(root, data) && isListed(data, path))
      ? []
      : [`the name of ${basename(path)}`]),
  ])
}

beforeEach(() => {
  synced.clear()
  const beginSync = (descriptor: number) => {
    const { ino } = fs.fstatSync(descriptor, { bigint: true })
    const paths = [directory.root, directory.data, ...pathsIn(directory.data)]
    const [content = ''] = paths.filter((path) => inodeOf(path) === ino).map(contentOf)
    return () => void synced.set(ino, content)
  }
  vi.mocked(fs.fdatasyncSync).mockImplementation((descriptor) => beginSync(descriptor)())
  for (const sync of [fs.fsync, fs.fdatasync])
    vi.mocked(sync).mockImplementation((descriptor, done) => {
      const finish = beginSync(descriptor)
      setImmediate(() => (finish(), done(null)))
    })
  // A rename commits a file, so that file and every file that it refers to must be durable first.
  vi.mocked(rename).mockImplementation(async (from, to) => {
    expect(unsynced()).toEqual([])
    fs.renameSync(from, to)
  })
})

test.each([true, false])('fileStorage syncs every write (blocking: %s)', async (blocking) => {
  // Freeze the clock so that every fsync is measured as fast.
  using _ = vi.spyOn(performance, 'now').mockReturnValue(0)
  await using storage = fileStorage({ location: directory.data, blocking })
  const position = { index: 1, term: 1 }
  const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
  for (const write of [
    () => storage.load(),
    () => storage.append(batchOf(1, 1, 1)),
    () => storage.append({ ...batchOf(1, 3, 1), hardState: null }),
    () => storage.writeSnapshot(meta, Readable.from([Buffer.of(7)])),
    () => storage.compact(position),
  ]) {
    await write()
    expect(unsynced()).toEqual([])
  }
})

test('fileStateFiles syncs every file', async () => {
  await using files = fileStateFiles({ location: directory.data })
  await files.write('a', Readable.from([Buffer.of(7)]))
  expect(unsynced()).toEqual([])
})
