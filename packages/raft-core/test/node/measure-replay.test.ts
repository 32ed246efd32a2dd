import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import type { Storage } from '../../src/contracts/storage.ts'
import { measureReplay } from '../../src/node/startup/measure-replay.ts'
import type { Entry } from '../../src/types.ts'

const BYTES = new Uint8Array(1 << 20)

/** Measures a log whose entries have these sizes, and reports how much of it was read. */
async function measure(count: number, sizeAt: (index: number) => number, intervalBytes = 0) {
  let [reads, readBytes] = [0, 0]
  const entries: Storage['entries'] = async (from, to, { maxBytes }) => {
    const read: Entry[] = []
    reads += 1
    for (let index = from, left = maxBytes; index < to; index++) {
      left -= sizeAt(index)
      if (left < 0 && read.length > 0) break
      read.push({ type: 'command', term: 1, index, data: BYTES.subarray(0, sizeAt(index)) })
      readBytes += sizeAt(index)
    }
    return read
  }
  const replay = await measureReplay({ entries }, { from: 1, to: count + 1, intervalBytes })
  return { ...replay!, reads, readBytes }
}

test('a short log is measured exactly, and two snapshot intervals of it are exempt', async () => {
  expect(await measure(100, (index) => (index % 2 === 0 ? 10 : 30), 300)).toEqual({
    dataBytes: 20,
    exemptIndex: 30,
    reads: 1,
    readBytes: 2_000,
  })
})

test('a long log is only sampled', async () => {
  const { dataBytes, reads, readBytes } = await measure(1_000_000, () => 1_000)
  expect(dataBytes).toBe(1_000)
  expect(reads).toBeLessThan(60)
  expect(readBytes).toBeLessThan((1_000_000 * 1_000) / 10)
})

test.each<[string, (index: number) => number]>([
  ['a few large entries at the end', (index) => (index > 99_900 ? 1 << 20 : 100)],
  ['one large entry in fifty', (index) => (index % 50 === 0 ? 1 << 20 : 100)],
  ['one large entry at the start', (index) => (index === 1 ? 1 << 20 : 100)],
  ['large entries in the first half', (index) => (index < 50_000 ? 10_000 : 100)],
])('a log with %s is estimated within a factor of five', async (_, sizeAt) => {
  const sizes = Array.from({ length: 100_000 }, (_entry, at) => sizeAt(at + 1))
  const { dataBytes } = await measure(sizes.length, sizeAt)
  const ratio = (dataBytes * sizes.length) / sizes.reduce((sum, size) => sum + size)
  expect(ratio).toBeGreaterThan(1 / 5)
  expect(ratio).toBeLessThan(5)
})

test('an empty entry counts as one byte', async () => {
  expect((await measure(scaled(10_000, 1_000_000), () => 0, 10)).exemptIndex).toBe(20)
})
