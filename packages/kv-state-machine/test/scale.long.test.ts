import { seededRandom } from '@coracle/raft-core/internal'
import { expect, test, vi } from 'vitest'
import { Segment } from '../src/engine/log/segment.ts'
import { kvStateMachine } from '../src/index.ts'
import { applyCompact, applyDelete, applyPut, pairs, read } from './requests.ts'

const KEYS = 4_000
const name = (at: number): string => `key/${String(at).padStart(6, '0')}`

// The store is large enough to have a three-level index and many segments. Compactions rewrite the
// segments while snapshots still reference them.
test('a large store serves correct historical reads across compactions and snapshots', async () => {
  const next = seededRandom(7)
  const machine = kvStateMachine({ sweepAtOnce: 500, sweepPerCommand: 3 })
  const expected = new Map<string, string>()
  const seen: { revision: number; pairs: string[] }[] = []
  const snapshots: { chunks: AsyncIterable<Uint8Array>; hash: number; pairs: string[] }[] = []
  const sorted = (): string[] => [...expected].map(([key, value]) => `${key}=${value}`).sort()
  for (let step = 0; step < 30_000; step++) {
    const key = name(next(KEYS))
    const dice = next(100)
    if (dice < 80) {
      const value = 'v'.repeat(next(90)) + step
      applyPut(machine, key, value)
      expected.set(key, value)
    } else if (dice < 97) {
      applyDelete(machine, key)
      expected.delete(key)
    } else if (dice === 97) {
      const end = key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 2)
      applyDelete(machine, key, end)
      for (const other of expected.keys()) if (other >= key && other < end) expected.delete(other)
    }
    if (step % 3_000 === 2_999) seen.push({ revision: machine.revision, pairs: sorted() })
    if (step % 7_000 === 6_999) {
      snapshots.push({ chunks: machine.snapshot(), hash: machine.hash(), pairs: sorted() })
    }
    if (step % 8_000 === 7_999) {
      const oldest = seen[seen.length - 2]
      if (oldest !== undefined) applyCompact(machine, oldest.revision)
    }
  }
  expect(machine.keyCount).toBe(expected.size)
  expect(pairs(read(machine, '\0', '\0'))).toEqual(sorted())
  for (const { revision, pairs: then } of seen) {
    if (revision < machine.compactRevision) continue
    expect(pairs(read(machine, '\0', '\0', { revision }))).toEqual(then)
    const from = name(1_000)
    const to = name(3_000)
    const within = then.filter((pair) => pair >= from && pair < to)
    expect(read(machine, from, to, { revision, limit: 5 })).toMatchObject({
      more: true,
      count: within.length,
    })
  }
  for (const snapshot of snapshots) {
    const restored = kvStateMachine()
    await restored.restore(snapshot.chunks)
    expect(restored.hash()).toBe(snapshot.hash)
    expect(pairs(read(restored, '\0', '\0'))).toEqual(snapshot.pairs)
  }
})

test('reading an old version of a frequently updated key takes logarithmic time', () => {
  const machine = kvStateMachine()
  for (let at = 0; at < 20_000; at++) applyPut(machine, 'hot', `${at}`)
  using steps = vi.spyOn(Segment.prototype, 'jump')
  let mostSteps = 0
  for (let revision = 2; revision <= 20_001; revision += 7) {
    steps.mockClear()
    expect(pairs(read(machine, 'hot', '', { revision }))).toEqual([`hot=${revision - 2}`])
    mostSteps = Math.max(mostSteps, steps.mock.calls.length)
  }
  expect(mostSteps).toBeGreaterThan(0)
  expect(mostSteps).toBeLessThan(6 * Math.log2(20_000))
})

test('compaction frees memory', () => {
  const machine = kvStateMachine()
  for (let at = 0; at < 20_000; at++) applyPut(machine, name(at % 100), 'v'.repeat(100))
  const full = machine.sizeInUse
  applyCompact(machine, machine.revision)
  for (let at = 0; at < 2_000; at++) applyPut(machine, 'other')
  expect(machine.sizeInUse).toBeLessThan(full / 10)
  expect(machine.size).toBeLessThan(full / 4)
})

test('compaction frees the memory used by deleted keys', () => {
  const machine = kvStateMachine()
  const empty = machine.sizeInUse
  for (let at = 0; at < 5_000; at++) applyPut(machine, name(at))
  applyDelete(machine, '\0', '\0')
  applyPut(machine, 'last')
  applyCompact(machine, machine.revision)
  expect(machine.keyCount).toBe(1)
  expect(machine.sizeInUse).toBeLessThan(empty + 1_000)
})

test('small values do not retain large buffers', () => {
  const machine = kvStateMachine()
  for (let at = 0; at < 64; at++) applyPut(machine, name(at), 'small')
  expect(read(machine, '\0', '\0').kvs[0]?.value.buffer.byteLength).toBeLessThan(300_000)
  expect(machine.size).toBeLessThan(50_000)
})
