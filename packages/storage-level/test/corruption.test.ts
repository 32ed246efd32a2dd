import {
  cp,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 as zlibCrc32 } from 'node:zlib'
import type { AppendBatch, Entry, Stored } from '@coracle/raft-core'
import { crc32 } from '@coracle/raft-core/codec'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { openDirectory } from '../src/directory.ts'
import { levelStorage, StorageError } from '../src/index.ts'
import {
  boundsKey,
  entryKey,
  FORMAT_KEY,
  HARD_STATE_KEY,
  MEMBERSHIPS_KEY,
  TERM_RUNS_KEY,
} from '../src/keys.ts'
import { LevelStorage } from '../src/level-storage.ts'

type Engine = ClassicLevel<Uint8Array, Uint8Array>

const ALL = { maxBytes: 2 ** 40 }

let root = ''
let location = ''
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  location = join(root, 'data')
})
afterEach(() => rm(root, { recursive: true }))

function batch(from: number, to: number, term: number): AppendBatch {
  const entries = Array.from({ length: to - from }, (_, i) => ({
    index: from + i,
    term,
    type: i === 0 ? ('membership' as const) : ('command' as const),
    data: new TextEncoder().encode(`entry ${from + i} of ${term}`),
  }))
  return { reset: null, entries, hardState: { term, votedFor: 'a', commitIndex: from } }
}

/** Creates a directory with nine entries, written in three batches. */
async function writeSome(): Promise<void> {
  await using storage = levelStorage({ location, fsync: false })
  await storage.load()
  await storage.append(batch(1, 6, 1))
  await storage.append(batch(4, 8, 2))
  await storage.append(batch(8, 10, 3))
}

function engineAt(path: string): Engine {
  return new ClassicLevel(path, { keyEncoding: 'view', valueEncoding: 'view' })
}

/** Modifies the database directly, then closes it to release the lock. */
async function tamper<T>(change: (engine: Engine) => Promise<T>): Promise<T> {
  await using engine = engineAt(location)
  await engine.open()
  return await change(engine)
}

/** Loads the storage and reads all its data. */
async function readAll(): Promise<Stored> {
  await using storage = levelStorage({ location, fsync: false })
  const stored = await storage.load()
  if (stored.lastIndex > stored.compacted.index)
    await storage.entries(stored.compacted.index + 1, stored.lastIndex + 1, ALL)
  return stored
}

async function failure(): Promise<StorageError> {
  const error = await readAll().catch((reason: unknown) => reason)
  expect(error).toBeInstanceOf(StorageError)
  expect((error as StorageError).message).toContain(location)
  return error as StorageError
}

async function journal(): Promise<string> {
  const name = (await readdir(location)).find((file) => file.endsWith('.log'))
  return join(location, name ?? '')
}

describe('record corruption', () => {
  test.each([
    ['e/7', entryKey(7)],
    ['h', HARD_STATE_KEY],
    ['t', TERM_RUNS_KEY],
    ['m', MEMBERSHIPS_KEY],
    ['b/3', boundsKey(3)],
    ['f', FORMAT_KEY],
  ])('reports CORRUPT with the key name for a bit flip in %s', async (name, key) => {
    await writeSome()
    const value = (await tamper((engine) => engine.get(key))) ?? new Uint8Array()
    for (const at of [0, 4, value.length >> 1, value.length - 1]) {
      const changed = Uint8Array.from(value)
      changed[at] = (changed[at] ?? 0) ^ 0x10
      await tamper((engine) => engine.put(key, changed))
      const { code, message } = await failure()
      expect(code).toBe('CORRUPT')
      expect(message).toContain(`record ${name} `)
    }
  })

  test.each([
    ['an entry record', entryKey(7), 'entry 4'],
    ['a partially truncated record', entryKey(3), 'entry 1'],
    ['a membership entry record', entryKey(9), 'entry 8'],
    ['the hard state', HARD_STATE_KEY, 'record h'],
    ['the term runs', TERM_RUNS_KEY, 'record t'],
    ['the memberships', MEMBERSHIPS_KEY, 'record m'],
    ['the bounds', boundsKey(3), 'header'],
  ])('reports CORRUPT if %s is missing', async (_, key, name) => {
    await writeSome()
    await tamper((engine) => engine.del(key))
    const { code, message } = await failure()
    expect(code).toBe('CORRUPT')
    expect(message).toContain(name)
  })

  test('reports CORRUPT for a value stored under the wrong key', async () => {
    await writeSome()
    await tamper(async (engine) => {
      await engine.put(entryKey(7), (await engine.get(entryKey(3))) ?? new Uint8Array())
    })
    expect((await failure()).message).toContain('is corrupted: the record e/7 ')
  })

  test.each([
    ['an entry record', entryKey(5)],
    ['the hard state', HARD_STATE_KEY],
    ['the term runs', TERM_RUNS_KEY],
  ])('reports CORRUPT for a stale version of %s', async (_, key) => {
    await using storage = levelStorage({ location, fsync: false })
    await storage.load()
    await storage.append(batch(1, 6, 1))
    await storage[Symbol.asyncDispose]()
    let old = new Uint8Array()
    await tamper(async (engine) => {
      old = Uint8Array.from((await engine.get(key)) ?? [])
    })
    await using again = levelStorage({ location, fsync: false })
    await again.load()
    await again.append(batch(4, 8, 2))
    await again[Symbol.asyncDispose]()
    await tamper((engine) => engine.put(key, old))
    const { code, message } = await failure()
    expect(code).toBe('CORRUPT')
    expect(message).toContain('outdated')
  })

  test('reports CORRUPT if an intermediate write was lost', async () => {
    await writeSome()
    await tamper((engine) => engine.put(boundsKey(1), new Uint8Array()))
    const { code, message } = await failure()
    expect(code).toBe('CORRUPT')
    expect(message).toContain('a write was lost')
  })
})

describe('write-ahead log recovery', () => {
  test('batches stay atomic when the log is truncated at any offset', async () => {
    await writeSome()
    const whole = await readFile(await journal())
    const outcomes = new Set<number>()
    const intact = join(root, 'intact')
    await cp(location, intact, { recursive: true })
    for (let length = whole.length; length >= 0; length -= 53) {
      await rm(location, { recursive: true })
      await cp(intact, location, { recursive: true })
      await truncate(await journal(), length)
      const outcome = await readAll().catch((error: unknown) => error)
      if (outcome instanceof StorageError) {
        // The truncation also removed the format version, which is reported as data loss.
        expect(outcome.message).toContain('all its data is missing')
        continue
      }
      const { lastIndex, hardState } = outcome as Stored
      const term = { 0: 0, 5: 1, 7: 2, 9: 3 }[lastIndex]
      expect(hardState.term).toBe(term)
      outcomes.add(lastIndex)
    }
    expect([...outcomes].sort((a, b) => a - b)).toEqual([0, 5, 7, 9])
  })

  test('discards a torn last write', async () => {
    await writeSome()
    await using storage = levelStorage({ location, fsync: false })
    await storage.load()
    const large = { ...batch(10, 13, 4).entries[0], data: new Uint8Array(100_000).fill(9) }
    await storage.append({ ...batch(10, 11, 4), entries: [large as Entry] })
    const path = await journal()
    const whole = await readFile(path)
    await storage[Symbol.asyncDispose]()
    expect(whole.length).toBeGreaterThan(100_000)
    // The pages of an unsynced write reach the disk in any order, or not at all.
    for (let at = 0; at < whole.length; at += 3 * 4_096) {
      const torn = Buffer.from(whole)
      torn.fill(0, at, Math.min(at + 4_096, torn.length))
      const copy = join(root, `torn ${at}`)
      await cp(location, copy, { recursive: true })
      await writeFile(path.replace(location, copy), torn)
      await using reopened = levelStorage({ location: copy, fsync: false })
      expect((await reopened.load()).lastIndex).toBe(9)
    }
  })

  test('accepts padding at the end of a block', async () => {
    await using storage = levelStorage({ location, fsync: false })
    await storage.load()
    let index = 1
    const grow = async (dataBytes: number): Promise<number> => {
      const entry = { index, term: 1, type: 'command' as const, data: new Uint8Array(dataBytes) }
      await storage.append({ reset: null, entries: [entry], hardState: null })
      index += 1
      return (await stat(await journal())).size
    }
    await grow(1_000)
    const size = await grow(1_000)
    const overhead = (await grow(1_000)) - size - 1_000
    const half = await grow(15_000)
    // Leave three bytes in the block, which is too small for a header.
    expect(await grow(32_765 - half - overhead)).toBe(32_765)
    await grow(1_000)
    await storage[Symbol.asyncDispose]()
    expect((await readAll()).lastIndex).toBe(6)
  })

  test('reports an entirely unreadable log as CORRUPT rather than empty', async () => {
    await writeSome()
    await truncate(await journal(), 10)
    const { code, reason, message } = await failure()
    expect(code).toBe('CORRUPT')
    expect(reason).toBeUndefined()
    expect(message).toContain('all its data is missing')
  })

  test('reports CORRUPT for a bit flip in the last write before a clean shutdown', async () => {
    await writeSome()
    const path = await journal()
    const bytes = await readFile(path)
    await writeFile(path, bytes.fill('E', bytes.indexOf('entry 9'), bytes.indexOf('entry 9') + 1))
    expect((await failure()).code).toBe('CORRUPT')
  })

  test('reports CORRUPT for a bit flip before the last write', async () => {
    await writeSome()
    const path = await journal()
    const whole = await readFile(path)
    const lastWrite = whole.lastIndexOf('entry 8 of 3') - 200
    for (let at = 0; at < lastWrite; at += 17) {
      const changed = Buffer.from(whole)
      changed.writeUInt8(changed.readUInt8(at) ^ 0x04, at)
      await writeFile(path, changed)
      const { code, message } = await failure()
      expect(code).toBe('CORRUPT')
      expect(message).toContain(path)
    }
    await writeFile(path, whole)
    expect((await readAll()).lastIndex).toBe(9)
  })
})

describe('multiple write-ahead log files', () => {
  /** Splits the first log file's writes across new log files with the given numbers. */
  async function spread(numbers: readonly number[]): Promise<readonly string[]> {
    await writeSome()
    const first = await journal()
    const whole = await readFile(first)
    const ends: number[] = []
    for (let at = 0; at < whole.length; at += 7 + whole.readUInt16LE(at + 4)) ends.push(at)
    const paths = numbers.map((number) => join(location, `${number}.log`))
    for (const [i, path] of paths.entries())
      await writeFile(path, whole.subarray(ends[i + 2], ends[i + 3]))
    await truncate(first, ends[2])
    return paths
  }

  async function flipBit(path: string): Promise<void> {
    const bytes = await readFile(path)
    const at = bytes.length - 9
    bytes.writeUInt8(bytes.readUInt8(at) ^ 4, at)
    await writeFile(path, bytes)
  }

  test('are read in numeric rather than lexicographic order', async () => {
    const [, last = ''] = await spread([999_999, 1_000_000])
    expect((await readAll()).lastIndex).toBe(9)
    await rm(location, { recursive: true })
    await spread([999_999, 1_000_000])
    await flipBit(last)
    expect((await readAll()).lastIndex).toBe(7)
  })

  test('are reported as CORRUPT if a non-final file has a corrupt tail', async () => {
    const [first = ''] = await spread([999_999, 1_000_000])
    await flipBit(first)
    const { code, message } = await failure()
    expect(code).toBe('CORRUPT')
    expect(message).toContain(first)
  })

  test('are rejected with IO_FAILED if any file cannot be opened', async (context) => {
    context.skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
    const [first = ''] = await spread([999_999, 1_000_000])
    await rm(first)
    await symlink(first, first)
    expect((await failure()).code).toBe('IO_FAILED')
    expect((await readdir(location)).length).toBeGreaterThan(5)
  })
})

describe('missing files', () => {
  const kinds = /^(?:CURRENT|MANIFEST|\d+\.log|\d+\.ldb)/
  /** Returns all non-empty proper subsets. */
  function setsOf(names: readonly string[]): readonly (readonly string[])[] {
    const all = Array.from({ length: 2 ** names.length }, (_, bits) =>
      names.filter((_name, i) => ((bits >> i) & 1) === 1),
    )
    return all.slice(1, -1)
  }

  test.each([false, true])(
    'reports CORRUPT instead of reinitializing (reopened: %s)',
    async (again) => {
      await writeSome()
      if (again) await readAll()
      const intact = join(root, 'intact')
      await rename(location, intact)
      const names = (await readdir(intact)).filter((name) => kinds.test(name))
      expect(names.length).toBeGreaterThanOrEqual(again ? 4 : 3)
      for (const left of setsOf(names)) {
        await mkdir(location)
        for (const name of left) await cp(join(intact, name), join(location, name))
        expect({ left, code: (await failure()).code }).toEqual({ left, code: 'CORRUPT' })
        expect(await readdir(location)).toEqual(expect.arrayContaining([...left]))
        await rm(location, { recursive: true })
      }
    },
  )

  test('reports CORRUPT for a missing or wiped directory if createIfMissing is false', async () => {
    const open = (): Promise<Stored> => levelStorage({ location, createIfMissing: false }).load()
    const lost = { code: 'CORRUPT', message: expect.stringContaining('replace this member') }
    await expect(open()).rejects.toMatchObject({ ...lost, reason: 'missing-data' })
    await mkdir(location)
    await expect(open()).rejects.toMatchObject({ ...lost, reason: 'missing-data' })
    expect(await readdir(location)).toEqual([])
    await writeSome()
    await truncate(await journal(), 0)
    await expect(open()).rejects.toMatchObject(lost)
  })
})

describe('directory validation', () => {
  test.each(['CURRENT', 'MANIFEST'])('reports CORRUPT if the %s file is invalid', async (name) => {
    await writeSome()
    const file = (await readdir(location)).find((found) => found.startsWith(name)) ?? ''
    await writeFile(join(location, file), 'garbage')
    expect((await failure()).code).toBe('CORRUPT')
    await rm(join(location, file))
    expect((await failure()).code).toMatch(/CORRUPT|IO_FAILED/)
    expect((await readdir(location)).some((found) => /\.(?:log|ldb)$/.test(found))).toBe(true)
  })

  test('rejects a newer format and reports its version', async () => {
    await writeSome()
    const key = FORMAT_KEY
    await tamper(async (engine) => {
      const body = Uint8Array.of(2, 0, 0, 0)
      const value = new Uint8Array(8)
      new DataView(value.buffer).setUint32(0, crc32(body, crc32(key)), true)
      value.set(body, 4)
      await engine.put(key, value)
    })
    const { code, message } = await failure()
    expect(code).toBe('NEWER_FORMAT')
    expect(message).toContain('has format 2, but this program supports only 1')
  })

  test('rejects a directory with unrelated files without modifying it', async () => {
    await mkdir(location)
    await writeFile(join(location, 'thesis.tex'), 'years of work')
    const { code, message } = await failure()
    expect(code).toBe('NOT_A_STORAGE')
    expect(message).toContain('thesis.tex')
    expect(await readdir(location)).toEqual(['thesis.tex'])
  })

  test('ignores hidden files and the files of the operating system', async () => {
    await mkdir(join(location, 'lost+found'), { recursive: true })
    for (const name of ['.snapshot', '.DS_Store', 'desktop.ini', 'Thumbs.db'])
      await writeFile(join(location, name), '')
    await writeSome()
    expect((await readAll()).lastIndex).toBe(9)
  })

  test('creates the directory with owner-only permissions', async (context) => {
    context.skip(process.platform === 'win32', 'Windows has no permission bits')
    await writeSome()
    expect((await stat(location)).mode & 0o777).toBe(0o700)
  })

  test("rejects another application's LevelDB database with NOT_A_STORAGE", async () => {
    await tamper((engine) => engine.put(Uint8Array.of(1), Uint8Array.of(2)))
    expect((await failure()).code).toBe('NOT_A_STORAGE')
  })

  test('reports IO_FAILED if the path is a regular file', async () => {
    await writeFile(location, 'a file')
    expect((await failure()).code).toBe('IO_FAILED')
  })

  test('reinitializes a directory whose creation was interrupted', async () => {
    await tamper(async () => {})
    expect((await readAll()).lastIndex).toBe(0)
  })

  test('load can be retried after the lock holder closes', async () => {
    const first = levelStorage({ location, fsync: false })
    await first.load()
    await using second = levelStorage({ location, fsync: false })
    await expect(second.load()).rejects.toMatchObject({ code: 'LOCKED' })
    await first[Symbol.asyncDispose]()
    await second.load()
  })
})

describe('write failures', () => {
  /** Creates a storage whose writes fail with a disk-full error between `break` and `repair`. */
  function faultyStorage(): { readonly storage: LevelStorage; break(): void; repair(): void } {
    let broken = false
    const createEngine = (path: string): Engine => {
      const engine = engineAt(path)
      const begin = engine.batch.bind(engine) as () => ReturnType<Engine['batch']>
      const failing = (): ReturnType<Engine['batch']> => {
        const chained = begin()
        if (broken) chained.write = () => Promise.reject(new Error('no space left on device'))
        return chained
      }
      engine.batch = failing as Engine['batch']
      return engine
    }
    return {
      storage: new LevelStorage(() =>
        openDirectory(location, { fsync: false, createIfMissing: true, createEngine }),
      ),
      break: () => {
        broken = true
      },
      repair: () => {
        broken = false
      },
    }
  }

  test('a failed append causes all later writes to fail with the same error', async () => {
    const { storage, break: breakDisk, repair } = faultyStorage()
    await storage.load()
    await storage.append(batch(1, 4, 1))
    breakDisk()
    const failed = { code: 'IO_FAILED', cause: new Error('no space left on device'), location }
    await expect(storage.append(batch(4, 6, 1))).rejects.toMatchObject(failed)
    repair()
    await expect(storage.append(batch(4, 6, 1))).rejects.toMatchObject(failed)
    await expect(storage.compact({ index: 2, term: 1 })).rejects.toMatchObject(failed)
    expect(await storage.entries(1, 4, ALL)).toHaveLength(3)
    await storage[Symbol.asyncDispose]()
    expect((await readAll()).lastIndex).toBe(3)
  })

  test('a failed snapshot write preserves the previous snapshot', async () => {
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield Uint8Array.of(1, 2, 3)
    }
    const membership = { voters: [], outgoing: [], learners: [], peers: [], removed: [] }
    const { storage, break: breakDisk } = faultyStorage()
    await storage.load()
    await storage.writeSnapshot(
      { position: { index: 1, term: 1 }, membership, membershipIndex: 1 },
      chunks(),
    )
    breakDisk()
    const meta = { position: { index: 2, term: 1 }, membership, membershipIndex: 1 }
    await expect(storage.writeSnapshot(meta, chunks())).rejects.toMatchObject({ code: 'IO_FAILED' })
    await storage[Symbol.asyncDispose]()
    expect((await readAll()).snapshot?.position.index).toBe(1)
  })

  test('an encoding error leaves the storage usable', async () => {
    await using storage = levelStorage({ location, fsync: false })
    await storage.load()
    const tooLong = { term: 1, votedFor: 'x'.repeat(256), commitIndex: 0 }
    await expect(storage.append({ ...batch(1, 4, 1), hardState: tooLong })).rejects.toThrow(
      RangeError,
    )
    await storage.append(batch(1, 4, 1))
    expect(await storage.entries(1, 4, ALL)).toHaveLength(3)
  })
})

describe('storage lifecycle', () => {
  test('rejects a second load, and any use before load or after disposal', async () => {
    const storage = levelStorage({ location, fsync: false })
    await expect(storage.append(batch(1, 2, 1))).rejects.toThrow(TypeError)
    await storage.load()
    await expect(storage.load()).rejects.toThrow(TypeError)
    await storage[Symbol.asyncDispose]()
    for (const call of [
      storage.load(),
      storage.append(batch(1, 2, 1)),
      storage.entries(1, 2, ALL),
      storage.compact({ index: 1, term: 1 }),
      storage.readSnapshot(),
    ])
      await expect(call).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('requires a location', () => {
    expect(() => levelStorage({ location: '' })).toThrow(TypeError)
  })

  test('the portable CRC-32 matches zlib', () => {
    const bytes = new TextEncoder().encode('the same, in a browser and on Node')
    expect(crc32(bytes)).toBe(zlibCrc32(bytes))
  })
})
