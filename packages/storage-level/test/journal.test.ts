/** Tests the checks of the write-ahead log and manifest, on files that the tests encode themselves. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { EngineName } from '../src/engine.ts'
import { findCorruption } from '../src/journal.ts'
import { writesIn } from '../src/leveldb-log.ts'
import { readManifest } from '../src/manifest.ts'

const BLOCK = 32_768
const HEADER = 7
const [FULL, FIRST, MIDDLE, LAST] = [1, 2, 3, 4]

function fragment(type: number, data: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(HEADER - 1), Buffer.of(type), data])
  let crc = ~0
  for (const byte of bytes.subarray(HEADER - 1)) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82_f6_3b_78 : 0)
  }
  bytes.writeUInt32LE((((~crc >>> 15) | (~crc << 17)) + 0xa2_82_ea_d8) >>> 0)
  bytes.writeUInt16LE(data.length, 4)
  return bytes
}

const filler = (length: number): Buffer => Buffer.alloc(length, 'x')
const lengthsIn = (...parts: Buffer[]): number[] =>
  Array.from(writesIn(Buffer.concat(parts)), ({ length }) => length)

function varint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))]
}

/** Encodes a manifest record from tags and values. */
function record(...items: (number | string)[]): Buffer {
  const encode = (item: number | string): number[] =>
    typeof item === 'number' ? varint(item) : [...varint(item.length), ...Buffer.from(item)]
  return fragment(FULL, Buffer.from(items.flatMap(encode)))
}

const WRITE = fragment(FULL, filler(3))
const TORN = Buffer.from(WRITE).fill(0, HEADER)

describe('the log format', () => {
  test('joins the fragments of a write that spans blocks', () => {
    const first = fragment(FIRST, filler(BLOCK - HEADER - WRITE.length))
    const middle = fragment(MIDDLE, filler(BLOCK - HEADER))
    expect(lengthsIn(WRITE, first, middle, fragment(LAST, filler(5)), WRITE)).toEqual([
      3,
      2 * (BLOCK - HEADER) - WRITE.length + 5,
      3,
    ])
    expect(lengthsIn(WRITE, first, middle)).toEqual([3])
  })

  test.each([0, 1, 2, 6])('skips %i bytes of padding at the end of a block', (padding) => {
    const length = BLOCK - HEADER - padding
    // Both bytes of the length 257 look like a fragment type.
    const [before, after] = [fragment(FULL, filler(length)), fragment(FULL, filler(257))]
    expect(lengthsIn(before)).toEqual([length])
    expect(lengthsIn(before, Buffer.alloc(padding), after)).toEqual([length, 257])
  })

  test('reads an empty fragment in the last seven bytes of a block', () => {
    const length = BLOCK - 2 * HEADER
    const split = [fragment(FIRST, filler(0)), fragment(LAST, filler(5))]
    expect(lengthsIn(fragment(FULL, filler(length)), ...split)).toEqual([length, 5])
  })

  test.each([
    ['a wrong checksum', TORN],
    ['the type 0', fragment(0, filler(3))],
    ['the type 5', fragment(5, filler(3))],
    ['an end in the next block', fragment(FULL, filler(BLOCK - HEADER))],
  ])('stops at a fragment with %s', (_, invalid) => {
    expect(lengthsIn(WRITE, invalid, WRITE)).toEqual([3])
  })

  test('stops at a fragment that is truncated at any offset', () => {
    for (let length = 0; length < WRITE.length; length++)
      expect(lengthsIn(WRITE, WRITE.subarray(0, length))).toEqual([3])
  })
})

describe('a manifest', () => {
  test('has the latest value of each file number', () => {
    const bytes = Buffer.concat([record(2, 3, 9, 2, 3, 4), record(3, 2 ** 40, 2, 128, 4, 77)])
    expect(readManifest(bytes)).toEqual({
      oldest: 128,
      previous: 2,
      nextFile: 2 ** 40,
      lastSequence: 77,
      hasFlushed: true,
    })
  })

  test.each([
    ['comparator', [1, '\x02\x07'.repeat(100)]],
    ['compaction pointer', [5, 3, '\x02\x07']],
    ['deleted file', [6, 3, 300]],
    ['new file', [7, 3, 300, 20_000, '\x02\x07', '\x09\x07']],
    ['database id', [8193, '\x02\x07']],
  ])('is read past a %s', (_, field) => {
    const bytes = record(2, 5, ...field, 3, 6)
    expect(readManifest(bytes)).toMatchObject({ oldest: 5, previous: 0, nextFile: 6 })
  })

  test('is read up to an unknown field, and again from the next record', () => {
    const bytes = Buffer.concat([record(2, 5, 100, 2, 7), record(3, 6)])
    expect(readManifest(bytes)).toMatchObject({ oldest: 5, previous: 0, nextFile: 6 })
  })
})

describe('the check before opening', () => {
  const CORRUPT = Buffer.concat([TORN, WRITE])
  /** The live logs start at 5, and the next file will be 8. */
  const MANIFEST = { CURRENT: 'MANIFEST-000004\n', 'MANIFEST-000004': record(2, 5, 9, 2, 3, 8) }

  /** Returns the description of the corruption, without the directory. */
  async function check(files: Record<string, Buffer | string>, engine: EngineName = 'LevelDB') {
    const location = await mkdtemp(join(tmpdir(), 'storage-level-'))
    onTestFinished(() => rm(location, { recursive: true }))
    for (const [name, content] of Object.entries(files))
      await writeFile(join(location, name), content)
    const found = await findCorruption(location, Object.keys(files), engine)
    return found?.replace(join(location, '/'), '') ?? null
  }

  test('reports the first invalid byte that a later write follows', async () => {
    const log = Buffer.concat([
      WRITE,
      TORN,
      fragment(LAST, filler(3)),
      TORN,
      fragment(FIRST, filler(3)),
    ])
    expect(await check({ ...MANIFEST, '000005.log': log })).toBe('000005.log at byte 10')
  })

  test('finds a later write beyond the padding of a corrupt block', async () => {
    const log = Buffer.concat([filler(BLOCK - 3), Buffer.alloc(3), WRITE])
    expect(await check({ ...MANIFEST, '000005.log': log })).toBe('000005.log at byte 0')
  })

  test('accepts the remaining fragments of a torn write', async () => {
    const log = Buffer.concat([WRITE, TORN, fragment(MIDDLE, filler(3)), fragment(LAST, filler(3))])
    expect(await check({ ...MANIFEST, '000005.log': log })).toBeNull()
  })

  test.each([
    ['000002.log', '000002.log at byte 0'],
    ['000004.log', null],
    ['000006.log', '000006.log at byte 0'],
    ['000006.ldb', null],
  ])('reads only the logs that the engine replays: %s', async (name, expected) => {
    expect(await check({ ...MANIFEST, '000005.log': WRITE, [name]: CORRUPT })).toBe(expected)
  })

  test('reads the logs in numeric order, however the directory lists them', async () => {
    expect(await check({ ...MANIFEST, '000010.log': TORN, '000005.log': WRITE })).toBeNull()
    expect(await check({ ...MANIFEST, '000010.log': WRITE, '000005.log': TORN })).toBe(
      '000005.log at byte 0',
    )
  })

  test('names a missing manifest or log', async () => {
    expect(await check({ CURRENT: MANIFEST.CURRENT })).toBe('MANIFEST-000004 is missing')
    expect(await check({ ...MANIFEST, '000006.log': WRITE })).toBe('000005.log is missing')
  })

  test.each(['', 'MANIFEST-000004x', '../MANIFEST-000004'])(
    'leaves it to the engine to report that CURRENT contains %j',
    async (CURRENT) => {
      expect(await check({ CURRENT })).toBeNull()
      expect(await check({ CURRENT }, 'RocksDB')).toBeNull()
      expect(await check({ CURRENT, '000001.log': CORRUPT })).toBe('000001.log at byte 0')
    },
  )

  test.each([
    [['000007.log'], true],
    [['000007.log', '000009.log'], true],
    [['000008.log'], false],
    [['000004.log'], false],
  ])('RocksDB needs a log in the range of its manifest: %j', async (names, isIntact) => {
    const logs = Object.fromEntries(names.map((name) => [name, WRITE]))
    expect(await check({ ...MANIFEST, ...logs }, 'RocksDB')).toBe(
      isIntact ? null : 'the write-ahead log that MANIFEST-000004 refers to is missing',
    )
  })

  test('LevelDB needs no log if its manifest names none', async () => {
    expect(await check({ ...MANIFEST, 'MANIFEST-000004': record(2, 0, 3, 8) })).toBeNull()
  })

  test.each(['LevelDB', 'RocksDB'] as const)(
    'the first manifest of %s needs no log',
    async (engine) => {
      const files = { CURRENT: 'MANIFEST-000001\n', 'MANIFEST-000001': record(2, 0, 3, 2) }
      expect(await check(files, engine)).toBeNull()
    },
  )
})
