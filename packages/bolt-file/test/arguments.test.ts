import { expect, test } from 'vitest'
import { boltMeter, boltWriter, type BoltWriter, checkBolt, openBolt } from '../src/index.ts'
import { readAll, sourceOf } from './memory-file.ts'

const one = Uint8Array.of(1)

/** Creates a writer sized for one bucket with two one-byte entries. */
function writer({ inBucket } = { inBucket: true }): BoltWriter {
  const meter = boltMeter()
  meter.startBucket(1)
  meter.add(1, 1)
  meter.add(1, 1)
  const made = boltWriter(meter.finish())
  if (inBucket) made.startBucket(one)
  return made
}

test.each<[string, () => unknown]>([
  ['source must be an open file', () => openBolt('db' as never, { sizeBytes: 1 })],
  ['sizeBytes must be a number', () => checkBolt(sourceOf(one), undefined as never)],
  ['pageSize must be a power of two', () => boltMeter({ pageSize: 5000 })],
  ['nameBytes must be a number', () => boltMeter().startBucket(one as never)],
  ['size must be the result of', () => boltWriter(boltMeter() as never)],
  ['a key or name must be a Uint8Array', () => writer().add('k' as never, one)],
  ['a value must be a Uint8Array', () => writer().add(one, 'v' as never)],
  ['add must be called after startBucket', () => writer({ inBucket: false }).add(one, one)],
])('rejects an invalid argument: %s', async (message, call) => {
  await expect(async () => call()).rejects.toThrow(message)
})

test('the writer copies reused input buffers and rejects a second finish()', async () => {
  const file = writer()
  const reused = new Uint8Array(1)
  for (const byte of [2, 3]) file.add(reused.fill(byte), reused)
  file.finish()
  expect(() => file.finish()).toThrow('the file is finished')
  const bytes = Uint8Array.from(file.takePages().flatMap((page) => Array.from(page)))
  expect((await readAll(bytes)).flat(3)).toEqual(['01', '02', '02', '03', '03'])
})
