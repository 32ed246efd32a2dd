/** Operation counter tests. Expected values match etcd 3.4 for the same requests. */
import { beforeEach, describe, expect, test } from 'vitest'
import { kvStateMachine, type KvCounts, type KvStateMachine } from '../src/index.ts'
import {
  apply,
  applyCompact,
  applyDelete,
  applyPut,
  applyTxn,
  compare,
  op,
  range,
  txn,
} from './requests.ts'

let machine: KvStateMachine
beforeEach(() => {
  machine = kvStateMachine()
  applyPut(machine, 'a', '12345')
})

/** Runs `act` and returns the non-zero counter deltas. */
function counterDeltas(act: () => unknown): Partial<KvCounts> {
  const before: KvCounts = { ...machine.counts }
  act()
  const names = ['puts', 'deletes', 'ranges', 'txns', 'putBytes', 'compactedChanges'] as const
  const grown = names.map((name) => [name, machine.counts[name] - before[name]] as const)
  return Object.fromEntries(grown.filter(([, by]) => by !== 0))
}

const exists = compare('a', 'greater', { type: 'version', value: 0 })
const isNew = compare('a', 'equal', { type: 'version', value: 0 })

describe('counters for single requests', () => {
  test('a put increments the put count and byte count', () => {
    expect(counterDeltas(() => applyPut(machine, 'abc', '12'))).toEqual({ puts: 1, putBytes: 5 })
  })

  test('counts a range read when a put needs the previous value', () => {
    const looked = { puts: 1, ranges: 1, txns: 1 }
    expect(counterDeltas(() => applyPut(machine, 'a', '1', { prevKv: true }))).toEqual({
      ...looked,
      putBytes: 2,
    })
    expect(counterDeltas(() => applyPut(machine, 'a', '', { ignoreValue: true }))).toEqual({
      ...looked,
      putBytes: 2,
    })
    expect(counterDeltas(() => applyPut(machine, 'none', '', { ignoreValue: true }))).toEqual({
      ranges: 1,
    })
  })

  test('does not count a put that is rejected because its lease does not exist', () => {
    expect(counterDeltas(() => applyPut(machine, 'a', '', { lease: 7n }))).toEqual({})
  })

  test('a range delete counts as one delete regardless of how many keys match', () => {
    expect(counterDeltas(() => applyDelete(machine, 'none'))).toEqual({ deletes: 1 })
    applyPut(machine, 'a1')
    expect(counterDeltas(() => applyDelete(machine, 'a', 'b'))).toEqual({ deletes: 1 })
    const looked = { deletes: 1, ranges: 1, txns: 1 }
    expect(counterDeltas(() => applyDelete(machine, 'a', 'b', { prevKv: true }))).toEqual(looked)
  })

  test('counts both successful and failed range reads', () => {
    expect(counterDeltas(() => machine.range(range('a')))).toEqual({ ranges: 1 })
    expect(counterDeltas(() => machine.range(range('a', '', { revision: 99 })))).toEqual({
      ranges: 1,
    })
    expect(counterDeltas(() => applyPut(machine, 'a'))).toMatchObject({ puts: 1 })
  })

  test('counts one delete per key when a lease is revoked', () => {
    apply(machine, { type: 'lease-grant', request: { id: 7n, ttl: 60 } })
    applyPut(machine, 'l1', '', { lease: 7n })
    applyPut(machine, 'l2', '', { lease: 7n })
    const revoke = { id: 7n, renewal: 0 }
    expect(counterDeltas(() => apply(machine, { type: 'lease-revoke', request: revoke }))).toEqual({
      deletes: 2,
      txns: 1,
    })
  })

  test('counts the key versions removed by a compaction', () => {
    applyPut(machine, 'a', '2')
    applyDelete(machine, 'a')
    applyPut(machine, 'b')
    expect(counterDeltas(() => applyCompact(machine, machine.revision))).toEqual({
      ranges: 1,
      compactedChanges: 3,
    })
    expect(counterDeltas(() => applyCompact(machine, machine.revision))).toEqual({})
  })

  test('incremental compaction counts each removed key version exactly once', () => {
    machine = kvStateMachine({ sweepAtOnce: 0, sweepPerCommand: 1 })
    for (let at = 0; at < 5; at++) applyPut(machine, 'a')
    applyCompact(machine, machine.revision)
    expect(machine.counts.compactedChanges).toBe(0)
    while (machine.tidySome());
    expect(machine.counts.compactedChanges).toBe(4)
    applyCompact(machine, machine.revision)
    expect(machine.counts.compactedChanges).toBe(4)
  })
})

describe('counters for transactions', () => {
  test('counts a transaction only if it performs two or more operations', () => {
    expect(counterDeltas(() => applyTxn(machine, { success: [op.put('a')] }))).toEqual({
      puts: 1,
      putBytes: 1,
    })
    const both = [op.put('a'), op.range('a')]
    expect(counterDeltas(() => applyTxn(machine, { success: both }))).toEqual({
      puts: 1,
      putBytes: 1,
      ranges: 1,
      txns: 1,
    })
  })

  test('counts each evaluated comparison as a range read', () => {
    const success = [op.put('a')]
    const put = { puts: 1, putBytes: 1 }
    expect(counterDeltas(() => applyTxn(machine, { compare: [exists], success }))).toEqual({
      ...put,
      ranges: 1,
    })
    expect(counterDeltas(() => applyTxn(machine, { compare: [exists, exists], success }))).toEqual({
      ...put,
      ranges: 2,
      txns: 1,
    })
    expect(counterDeltas(() => applyTxn(machine, { compare: [isNew, exists], success }))).toEqual({
      ranges: 1,
    })
  })

  test('counts the validation and execution phases of a transaction separately', () => {
    const ignoring = op.put('a', '', { ignoreValue: true })
    expect(counterDeltas(() => applyTxn(machine, { success: [ignoring] }))).toEqual({
      puts: 1,
      putBytes: 6,
      ranges: 2,
      txns: 1,
    })
    const missing = op.put('none', '', { ignoreValue: true })
    expect(counterDeltas(() => applyTxn(machine, { success: [ignoring, missing] }))).toEqual({
      ranges: 2,
      txns: 1,
    })
    const nested = op.txn({ compare: [exists], success: [op.put('b')] })
    const request = { compare: [exists], success: [op.put('a'), nested] }
    expect(counterDeltas(() => applyTxn(machine, request))).toEqual({
      puts: 2,
      putBytes: 2,
      ranges: 2,
      txns: 2,
    })
  })

  test('a read-only transaction increments the transaction counter at most once', () => {
    const request = txn({ compare: [exists], success: [op.range('a')] })
    expect(counterDeltas(() => machine.readTxn(request))).toEqual({ ranges: 2, txns: 1 })
    expect(counterDeltas(() => machine.readTxn(txn({ compare: [exists] })))).toEqual({ ranges: 1 })
  })
})

describe('snapshots', () => {
  test.each([
    ['snapshots', () => machine.snapshot()],
    ['history exports', () => machine.contents().changes()],
  ])('openSnapshots counts %s while they are being read', async (_, open) => {
    applyPut(machine, 'b')
    const chunks: AsyncIterable<unknown> = open()
    expect(machine.counts.openSnapshots).toBe(0)
    for await (const _ of chunks) {
      expect(machine.counts.openSnapshots).toBe(1)
      break
    }
    expect(machine.counts.openSnapshots).toBe(0)
  })

  test('restoring a snapshot preserves operation counters', async () => {
    const other = kvStateMachine()
    applyPut(other, 'b')
    const before = { ...machine.counts }
    const restored = machine.restore(other.snapshot())
    expect(machine.counts).toMatchObject({ isRestoring: true })
    await restored
    expect({ ...machine.counts }).toEqual(before)
    expect(counterDeltas(() => applyPut(machine, 'c'))).toEqual({ puts: 1, putBytes: 1 })
    const broken = machine.restore((async function* () {})())
    await expect(broken).rejects.toThrow('the snapshot is truncated')
    expect(machine.counts.isRestoring).toBe(false)
  })
})
