/** Simulates repeated power loss by rolling files back to an earlier state. */
import { cp, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Entry } from '@coracle/raft-core'
import { seededRandom } from '@coracle/raft-core/internal'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openDirectory } from '../src/directory.ts'
import { LevelStorage } from '../src/level-storage.ts'

let root = ''
let location = ''
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  location = join(root, 'data')
})
afterEach(() => rm(root, { recursive: true }))

/** Opens a storage with a small write buffer, so that LevelDB rotates its log often. */
function openStorage(): LevelStorage {
  return new LevelStorage(() =>
    openDirectory(location, {
      fsync: false,
      createIfMissing: true,
      createEngine: (path) =>
        new ClassicLevel(path, {
          keyEncoding: 'view',
          valueEncoding: 'view',
          writeBufferSize: 64 << 10,
        }),
    }),
  )
}

async function append(storage: LevelStorage, index: number, dataBytes: number): Promise<void> {
  const entry: Entry = { index, term: 1, type: 'command', data: new Uint8Array(dataBytes).fill(7) }
  await storage.append({ reset: null, entries: [entry], hardState: null })
}

async function journals(): Promise<readonly string[]> {
  const names = (await readdir(location)).filter((name) => name.endsWith('.log'))
  return names.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
}

/** Simulates a torn write by truncating or zeroing data after offset `from`. */
async function tear(path: string, from: number, pick: (below: number) => number): Promise<void> {
  const { size } = await stat(path)
  if (pick(2) === 0) return truncate(path, from + pick(size - from))
  const bytes = await readFile(path)
  const at = from + pick(size - from)
  await writeFile(path, bytes.fill(0, at, Math.min(at + 512, size)))
}

test.each(Array.from({ length: 25 }, (_, seed) => seed))(
  'power loss never loses acknowledged writes or causes false corruption errors (seed %i)',
  async (seed) => {
    const pick = seededRandom(seed)
    const before = join(root, 'before')
    let acknowledged = 0
    for (let cut = 0; cut < 5; cut++) {
      await rm(before, { recursive: true, force: true })
      if (cut > 0) await cp(location, before, { recursive: true })
      const storage = openStorage()
      const { lastIndex } = await storage.load()
      expect(lastIndex - acknowledged).toBeOneOf([0, 1])
      acknowledged = lastIndex
      for (let writes = pick(12); writes > 0; writes--)
        await append(storage, ++acknowledged, pick(20_000))
      const journal = (await journals()).at(-1) ?? ''
      const { size } = await stat(join(location, journal))
      await append(storage, acknowledged + 1, pick(5_000))
      await storage[Symbol.asyncDispose]()
      const left = await journals()
      // Tear the last write, unless it went to a new log file.
      if (left.at(-1) === journal) await tear(join(location, journal), size, pick)
      else acknowledged += 1
      if (cut === 0) continue
      // Restore deleted log files to simulate unsynced deletions.
      for (const name of (await readdir(before)).filter((each) => each.endsWith('.log')))
        await cp(join(before, name), join(location, name))
    }
    await using storage = openStorage()
    expect((await storage.load()).lastIndex - acknowledged).toBeOneOf([0, 1])
    expect(await storage.entries(1, acknowledged + 1, { maxBytes: 2 ** 40 })).toHaveLength(
      acknowledged,
    )
  },
)
