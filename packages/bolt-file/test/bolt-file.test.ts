import { readFile } from 'node:fs/promises'
import { gunzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { BoltFileError, boltMeter, boltWriter, checkBolt, openBolt } from '../src/index.ts'
import { hex, readAll, sourceOf, type TestBucket, writeAll } from './memory-file.ts'
import { findViolations } from './tree-invariants.ts'

const byHex = <T>(bytesOf: (item: T) => Uint8Array) => ({
  selector: (item: T) => hex(bytesOf(item)),
})
const sorted = <T>(items: readonly T[], bytesOf: (item: T) => Uint8Array): T[] =>
  items.toSorted((a, b) => Buffer.compare(bytesOf(a), bytesOf(b)))

const bytes = (minLength: number, maxLength: number) => fc.uint8Array({ minLength, maxLength })
const value = fc.oneof(
  { weight: 9, arbitrary: bytes(0, 200) },
  { weight: 1, arbitrary: bytes(0, 9_000) },
)
const entries = fc
  .uniqueArray(fc.tuple(bytes(1, 300), value), {
    ...byHex(([key]) => key),
    maxLength: 120,
    size: 'max',
  })
  .map((list) => sorted(list, ([key]) => key))
const buckets: fc.Arbitrary<TestBucket[]> = fc
  .uniqueArray(fc.record({ name: bytes(1, 40), entries }), {
    ...byHex(({ name }) => name),
    maxLength: 5,
  })
  .map((list) => sorted(list, ({ name }) => name))
const pageSize = fc.constantFrom(1_024, 4_096)

describe('written files', () => {
  test('round-trip all buckets and entries, and pass the consistency check', async () => {
    await fc.assert(
      fc.asyncProperty(buckets, pageSize, async (list, size) => {
        const file = writeAll(list, size)
        await checkBolt(sourceOf(file), { sizeBytes: file.length })
        expect(findViolations(file)).toEqual([])
        expect(await readAll(file)).toEqual(
          list.map((bucket) => [
            hex(bucket.name),
            bucket.entries.map(([key, each]) => [hex(key), hex(each)]),
          ]),
        )
      }),
      // Skip shrinking, which would take minutes for inputs this large.
      { endOnFailure: true, numRuns: scaled(20, 100) },
    )
  })

  const numbered = (count: number, keyBytes: number): TestBucket[] => {
    const keyOf = (i: number) => new TextEncoder().encode(String(i).padStart(keyBytes, '0'))
    const name = Uint8Array.of(1)
    return [{ name, entries: Array.from({ length: count }, (_, i) => [keyOf(i), name]) }]
  }

  test.each([150, 300, 600])(
    'satisfy the B+tree invariants for any number of %i-byte keys',
    (keyBytes) => {
      for (let count = 0; count <= 90; count++)
        expect(findViolations(writeAll(numbered(count, keyBytes), 1_024))).toEqual([])
    },
  )

  test('do not overflow the 16-bit element count with very large pages', LONG, async () => {
    const [[, content] = []] = await readAll(writeAll(numbered(70_000, 5), 2 << 20))
    expect(content).toHaveLength(70_000)
  })

  test('support keys larger than half a page', async () => {
    const keys = Array.from({ length: 9 }, (_, i) => new Uint8Array(3_000).fill(i))
    const file = writeAll(
      [{ name: Uint8Array.of(1), entries: keys.map((key) => [key, key]) }],
      4_096,
    )
    await checkBolt(sourceOf(file), { sizeBytes: file.length })
    expect(await readAll(file)).toEqual([['01', keys.map((key) => [hex(key), hex(key)])]])
  })

  test('support finding the last key without a full scan', async () => {
    const keys = Array.from({ length: 5_000 }, (_, i) =>
      new TextEncoder().encode(String(i).padStart(8, '0')),
    )
    const file = writeAll(
      [{ name: Uint8Array.of(1), entries: keys.map((key) => [key, key]) }],
      1_024,
    )
    let reads = 0
    const { read } = sourceOf(file)
    const counting = { read: (...args: Parameters<typeof read>) => (reads++, read(...args)) }
    const { root } = await openBolt(counting, { sizeBytes: file.length })
    const bucket = await root.last()
    expect(hex((await bucket?.bucket?.last())?.key ?? new Uint8Array())).toBe(
      hex(keys.at(-1) as Uint8Array),
    )
    expect(reads).toBeLessThan(20)
  })
})

/**
 * The fixture was written by bbolt 1.4 with 1 KiB pages. It has nested buckets and many deleted
 * keys.
 */
test('reads a bbolt-generated file with free pages, overflow pages and inline buckets', async () => {
  const compressed = await readFile(new URL('written-by-bbolt.db.gz', import.meta.url))
  const file = new Uint8Array(gunzipSync(compressed))
  await checkBolt(sourceOf(file), { sizeBytes: file.length })
  const text = (each: string): string => hex(new TextEncoder().encode(each))
  const many = Array.from({ length: 100 }, (_, i) => i * 4).map((i) => [
    text(`key-${String(i).padStart(4, '0')}`),
    text(`value ${i}`),
  ])
  expect(await readAll(file)).toEqual([
    [text('empty'), []],
    [text('many'), [...many, [text('long'), text('x'.repeat(5_000))]]],
    [
      text('small'),
      [
        [text('a'), text('1')],
        [text('nested'), [[text('b'), '']]],
      ],
    ],
  ])
})

describe('corruption handling', () => {
  test(
    'random corruption never causes a hang or an error other than BoltFileError',
    LONG,
    async () => {
      const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 })
      await fc.assert(
        fc.asyncProperty(buckets, pageSize, damage, async (list, size, changes) => {
          const file = writeAll(list, size)
          for (const [at, byte] of changes) {
            // Corrupt the start of a page, which holds the header and element table.
            const page = (at % (file.length / size)) * size
            file[page + ((at >> 8) % 80)] = byte
          }
          const failure = await readAll(file).then(
            () => null,
            (error: unknown) => error,
          )
          if (failure !== null) expect(failure).toBeInstanceOf(BoltFileError)
        }),
        { numRuns: scaled(60, 300) },
      )
    },
  )

  const key = Uint8Array.of(1)
  const intact = writeAll([{ name: key, entries: [[key, key]] }], 4_096)
  const corrupted = (change: (view: DataView) => void): Uint8Array => {
    const copy = intact.slice()
    change(new DataView(copy.buffer))
    return copy
  }

  test('falls back to the other meta page if one is torn', async () => {
    for (const offset of [20, 4_096 + 20])
      expect(await readAll(corrupted((view) => view.setUint8(offset, 9)))).toEqual([
        ['01', [['01', '01']]],
      ])
  })

  test.each([
    [
      'another file',
      () => new Uint8Array(9_000),
      'no valid meta page: not a bbolt file, at byte 0',
    ],
    [
      'a truncated file',
      () => intact.subarray(0, 9_000),
      'it has 9000 bytes of 20480, at byte 9000',
    ],
    [
      'overflow pages past the end of the file',
      () => corrupted((view) => view.setUint32(2 * 4_096 + 12, 0xffff_ffff, true)),
      'page 2 has an invalid overflow count of 4294967295, at byte 8192',
    ],
    [
      'a self-referencing bucket',
      () => corrupted((view) => view.setBigUint64(3 * 4_096 + 33, 3n, true)),
      'page 3 is referenced twice',
    ],
    [
      'a value that overruns its page',
      () => corrupted((view) => view.setUint32(2 * 4_096 + 28, 5_000, true)),
      'the value ends beyond page 2, at byte 8208',
    ],
    [
      'a used page in the free list',
      () =>
        corrupted((view) => {
          view.setUint16(4 * 4_096 + 10, 1, true)
          view.setBigUint64(4 * 4_096 + 16, 2n, true)
        }),
      'invalid free list entry: page 2, at byte 16384',
    ],
  ])('checkBolt rejects %s', async (_, file, reason) => {
    const source = file()
    const check = checkBolt(sourceOf(source), { sizeBytes: source.length })
    await expect(check).rejects.toThrow(new RegExp(reason))
  })
})

describe('boltWriter', () => {
  const size = (() => {
    const meter = boltMeter()
    meter.startBucket(1)
    meter.add(1, 1)
    return meter.finish()
  })()
  const [a, b] = [Uint8Array.of(1), Uint8Array.of(2)]

  test('rejects out-of-order and empty keys', () => {
    const writer = boltWriter(size)
    writer.startBucket(a)
    writer.add(b, b)
    expect(() => writer.add(b, b)).toThrow('keys must be in ascending order')
    expect(() => writer.add(new Uint8Array(0), b)).toThrow('a key must have 1 to 32768 bytes: 0')
    expect(() => writer.startBucket(a)).toThrow('keys must be in ascending order')
  })

  test('rejects content that does not match the measured size', () => {
    const writer = boltWriter(size)
    writer.startBucket(a)
    writer.add(a, new Uint8Array(9_000))
    expect(() => writer.finish()).toThrow('measured as 5 pages, but 7 were written')
  })
})
