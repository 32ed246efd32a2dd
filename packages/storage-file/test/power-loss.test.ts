/** Simulates a file system on which syncing a file does not persist its directory entry. */
import { fstatSync, fsync, linkSync, mkdtempSync, readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Storage, StorageError } from '@coracle/raft-core'
import { failEachStep, type Steps } from '@coracle/tooling-vitest/fail-each-step'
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
  readonly #root: string
  readonly #synced = new Set<bigint>()
  #durable: string

  constructor(steps: Steps) {
    this.#root = mkdtempSync(join(directory.root, 'disk-'))
    this.location = join(this.#root, 'member', 'raft')
    this.#durable = join(this.#root, 'nothing')
    vi.mocked(fsync).mockImplementation((descriptor, done) => {
      steps.before('fsync')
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
    this.#durable = mkdtempSync(join(this.#root, 'durable-'))
    for (const name of readdirSync(this.location))
      if (/^(?:manifest|log-\d+)$/.test(name))
        linkSync(join(this.location, name), join(this.#durable, name))
  }
}

/** The disk models only directory entries, so a real fdatasync would just take time. */
function open({ location }: StrictDisk, onError: OnError = () => {}): Storage {
  return smallStorage(location, {
    fsync: true,
    onError,
    calls: { fdatasyncSync() {}, now: () => 0 },
  })
}

/** Loads the storage, and appends up to `ENTRIES`. */
async function fill(storage: Storage): Promise<void> {
  const { lastIndex } = await storage.load()
  for (let index = lastIndex + 1; index <= ENTRIES; index++)
    await storage.append(batchOf(index, index + 1, 1, DATA_BYTES))
}

test('acknowledged entries survive a power loss after an earlier crash at any fsync', () =>
  failEachStep('crash', async (steps) => {
    const disk = new StrictDisk(steps)
    await steps.run(async () => {
      await using crashing = open(disk)
      await fill(crashing)
    })
    await using restarted = open(disk)
    await fill(restarted)
    await using storage = smallStorage(disk.afterPowerLoss())
    expect(await storage.load()).toMatchObject({ lastIndex: ENTRIES })
    expect(await storage.entries(1, ENTRIES + 1, ALL)).toHaveLength(ENTRIES)
  }))

test('any fsync failure is fatal, and background failures report the file name', async () => {
  const reported = new Set<string | undefined>()
  const onError: OnError = ({ message }, { isFatal }) =>
    isFatal && reported.add(/\((.*)\)$/.exec(message)?.[1])
  await failEachStep('error', async (steps) => {
    await using storage = open(new StrictDisk(steps), onError)
    let code: unknown
    await steps.run(() => fill(storage).catch((error: StorageError) => (code = error.code)))
    expect(code).toBe(steps.failure === null ? undefined : 'IO_FAILED')
  })
  expect(reported).toEqual(new Set(['log-2', 'manifest']))
})
