/** Simulates a file system on which syncing a file does not persist its directory entry. */
import { fstatSync, fsync, linkSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test, vi } from 'vitest'
import type { OnError } from '../src/errors.ts'
import { ALL, batchOf, smallStorage, testDirectory } from './support.ts'

vi.mock('node:fs', async (original) => ({ ...(await original<object>()), fsync: vi.fn() }))

const directory = testDirectory()
const DATA_BYTES = 700
/** Enough entries to require a second segment. */
const ENTRIES = 6

/** Uses hard links to record the directory's entries as of its last fsync. */
class StrictDisk {
  readonly location: string
  /** Returns whether the nth fsync should fail. */
  fails: (nth: number) => boolean = () => false
  syncs = 0
  readonly #root: string
  readonly #synced = new Set<bigint>()
  #durable: string

  constructor(name: string) {
    this.#root = join(directory.root, name)
    this.location = join(this.#root, 'member', 'raft')
    this.#durable = join(this.#root, 'nothing')
    vi.mocked(fsync).mockImplementation((descriptor, done) => {
      if (this.fails(++this.syncs)) return done(Object.assign(new Error('EIO'), { code: 'EIO' }))
      this.#sync(fstatSync(descriptor, { bigint: true }).ino)
      done(null)
    })
  }

  /** Returns a directory containing the files that would survive a power loss now. */
  afterPowerLoss(): string {
    const parents = [dirname(this.location), this.#root, directory.root]
    const isReachable = parents.every((path) =>
      this.#synced.has(statSync(path, { bigint: true }).ino),
    )
    return isReachable ? this.#durable : join(this.#root, 'nothing')
  }

  #sync(inode: bigint): void {
    this.#synced.add(inode)
    if (inode !== statSync(this.location, { bigint: true }).ino) return
    this.#durable = join(this.#root, `durable-${this.syncs}`)
    mkdirSync(this.#durable)
    for (const name of readdirSync(this.location))
      if (/^(?:manifest|log-\d+)$/.test(name))
        linkSync(join(this.location, name), join(this.#durable, name))
  }
}

const ignore: OnError = () => {}

/** Appends up to `ENTRIES`, and calls `onDurable` for each entry that is acknowledged. */
async function fill(
  { location }: StrictDisk,
  { onDurable = (_index: number): void => {}, onError = ignore } = {},
): Promise<void> {
  await using storage = smallStorage(location, { fsync: true, onError })
  const { lastIndex } = await storage.load()
  for (let index = lastIndex + 1; index <= ENTRIES; index++) {
    await storage.append(batchOf(index, index + 1, 1, DATA_BYTES))
    onDurable(index)
  }
}

/** Returns the ordinal of every fsync up to the last acknowledged append. */
async function everySync(): Promise<readonly number[]> {
  const disk = new StrictDisk('sound')
  let length = 0
  await fill(disk, { onDurable: () => (length = disk.syncs) })
  return Array.from({ length }, (_, at) => at + 1)
}

test('acknowledged entries survive a power loss after an earlier crash at any fsync', async () => {
  for (const killedAt of await everySync()) {
    const disk = new StrictDisk(`killed-${killedAt}`)
    disk.fails = (nth) => nth >= killedAt
    await expect(fill(disk)).rejects.toThrow('EIO')
    disk.fails = () => false
    let left = ''
    await fill(disk, { onDurable: () => (left = disk.afterPowerLoss()) })
    await using storage = smallStorage(left)
    expect(await storage.load(), `killed at ${killedAt}`).toMatchObject({ lastIndex: ENTRIES })
    expect(await storage.entries(1, ENTRIES + 1, ALL)).toHaveLength(ENTRIES)
  }
})

test('any fsync failure is fatal, and background failures report the file name', async () => {
  const reported = new Set<string | undefined>()
  const onError: OnError = ({ message }, { isFatal }) =>
    isFatal && reported.add(/\((.*)\)$/.exec(message)?.[1])
  for (const failing of await everySync()) {
    const disk = new StrictDisk(`failing-${failing}`)
    disk.fails = (nth) => nth === failing
    await expect(fill(disk, { onError })).rejects.toMatchObject({ code: 'IO_FAILED' })
  }
  expect(reported).toEqual(new Set(['log-2', 'manifest']))
})
