/** Tombstones, leases and keys that a command does not touch must not add to its work. */
import * as fc from 'fast-check'
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { LeaseMap } from '../src/engine/index/lease-map.ts'
import { Page } from '../src/engine/index/page.ts'
import { Tree } from '../src/engine/index/tree.ts'
import { Segment } from '../src/engine/log/segment.ts'
import { encodeCommand, type KvCommand, type KvStateMachine, kvStateMachine } from '../src/index.ts'
import { loop } from './on-disk.ts'
import { command as anyCommand } from './random-commands.ts'
import { apply, applyCompact, applyDelete, applyPut, applyTxn, del, op, txn } from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

const KEYS = 3_000
const list = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))
const toEntry = (command: KvCommand) => ({ index: 1, term: 1, data: encodeCommand(command) })
const inTxn = (request: Parameters<typeof txn>[0]): KvCommand => ({
  type: 'txn',
  request: txn(request),
})

function fill(machine: KvStateMachine, prefix: string, count: number, lease = 0n): void {
  applyTxn(machine, { success: list(count, (at) => op.put(`${prefix}/${at}`, 'v', { lease })) })
}

/** A store with tombstones below `deleted/`, and the keys of lease 1 below `leased/`. */
function aged(): KvStateMachine {
  const machine = kvStateMachine()
  for (const id of [1n, 2n]) apply(machine, { type: 'lease-grant', request: { id, ttl: 60 } })
  fill(machine, 'leased', KEYS, 1n)
  fill(machine, 'deleted', KEYS)
  applyDelete(machine, 'deleted/', 'deleted0')
  return machine
}

/** Applies commands, and returns the number of event-loop iterations that they needed. */
async function countTurns(
  machine: KvStateMachine,
  commands: KvCommand[],
  beforeTurn = (): void => {},
): Promise<number> {
  let [turns, nowMs] = [0, 0]
  const schedule = (turn: () => void): void => loop.schedule(() => (turns++, beforeTurn(), turn()))
  await machine.cooperative({ schedule, now: () => nowMs++ }).apply(commands.map(toEntry))
  return turns
}

afterEach(() => {
  vi.restoreAllMocks()
})

describe('a batch of commands', () => {
  test('yields if it decodes many operations that do not run', async () => {
    const command = inTxn({ failure: list(100, (at) => op.put(`k${at}`)) })
    expect(
      await countTurns(
        kvStateMachine(),
        list(200, () => command),
      ),
    ).toBeGreaterThan(5)
  })

  const deletion: KvCommand = { type: 'delete-range', request: del('cart/', 'cart0') }

  test.each([
    ['deletes of an empty range', deletion],
    ['reads of an empty range', inTxn({ success: [op.put('k'), op.range('cart/', 'cart0')] })],
    ['reads of a first key', inTxn({ success: [op.range('leased/', 'leased0', { limit: 1 })] })],
    ['large branches that are not taken', inTxn({ failure: [op.del('leased/', 'leased0')] })],
    ['puts that keep a value', inTxn({ success: [op.put('leased/0', '', { ignoreValue: true })] })],
  ])('applies 200 %s without yielding', async (_, command) => {
    expect(
      await countTurns(
        aged(),
        list(200, () => command),
      ),
    ).toBe(0)
  })

  test.each([
    ['pairs', list(1, () => op.range('leased/1', 'leased/2'))],
    ['keys', list(1, () => op.range('leased/1', 'leased/2', { keysOnly: true }))],
    ['absent keys', list(1_000, (at) => op.range(`absent/${at}`))],
    ['deletes of absent keys', list(1_000, (at) => op.del(`absent/${at}`))],
  ])('yields after it has visited a batch of %s', async (_, success) => {
    expect(
      await countTurns(
        aged(),
        list(20, () => inTxn({ success })),
      ),
    ).toBeGreaterThanOrEqual(9)
  })

  test('takes no view of the index for small ranges', async () => {
    const machine = aged()
    const freeze = vi.spyOn(Tree.prototype, 'freeze')
    await countTurns(machine, [deletion, inTxn({ success: list(30, () => op.del('a', 'b')) })])
    expect(freeze).not.toHaveBeenCalled()
  })
})

describe('a long command', () => {
  const revocation: KvCommand = { type: 'lease-revoke', request: { id: 1n, renewal: 0 } }

  test('yields while it scans tombstones', async () => {
    const machine = aged()
    const past = op.range('deleted/', 'deleted0', { revision: 2 })
    expect(await countTurns(machine, [inTxn({ success: [past] })])).toBeGreaterThan(0)
  })

  test.each([revocation, { type: 'delete-range', request: del('leased/', 'leased0') } as const])(
    'does not copy the leases ($type)',
    async (command) => {
      const machine = aged()
      const copy = vi.spyOn(LeaseMap.prototype, 'values')
      expect(await countTurns(machine, [command])).toBeGreaterThan(0)
      expect(copy).not.toHaveBeenCalled()
    },
  )

  test('leaves a revoked lease in hashes and snapshots until its keys disappear', async () => {
    const machine = aged()
    // The events are published in batches, after the lease has been removed.
    using stream = machine.watchStream(loop)
    watch(stream, watchRequest('leased/', 'leased0'))
    const hashes = [machine.hash()]
    const snapshots: AsyncIterable<Uint8Array>[] = []
    await countTurns(machine, [revocation], () => {
      if (machine.lease(1n) !== null || machine.keyCount === 0) return
      hashes.push(machine.hash())
      snapshots.push(machine.snapshot())
    })
    const restored = kvStateMachine()
    await restored.restore(snapshots[0]!)
    expect(new Set([...hashes, restored.hash()]).size).toBe(1)
    expect(await machine.contents().leases()).toMatchObject([{ id: 2n }])
  })
})

describe('a compaction', () => {
  test('visits only the index pages with tombstones that it removes', () => {
    const machine = kvStateMachine()
    applyPut(machine, 'old')
    applyDelete(machine, 'old')
    fill(machine, 'deleted', KEYS)
    applyDelete(machine, 'deleted/', 'deleted0')
    const hasOld = () => machine.cooperative(loop).hasPrefix('old')
    expect(hasOld()).toBe(true)
    const visits = vi.spyOn(Page.prototype, 'ref')
    applyCompact(machine, 4)
    expect(visits.mock.calls.length).toBeLessThan(KEYS / 4)
    expect(hasOld()).toBe(false)
  })

  test('hashes only the segments that have changed, unlike a requested hash', LONG, async () => {
    const machine = kvStateMachine({ segmentBytes: 1_000 })
    fill(machine, 'kept', KEYS)
    const cooperative = machine.cooperative(loop)
    const reads = vi.spyOn(Segment.prototype, 'record')
    const counts: number[] = []
    for (let at = 0; at < 5; at++) {
      applyPut(machine, `kept/${at * 500}`)
      reads.mockClear()
      const before = machine.hashKv(0)
      expect(reads.mock.calls.length).toBeGreaterThanOrEqual(KEYS)
      reads.mockClear()
      applyCompact(machine, machine.revision)
      expect(await cooperative.hashKvBefore(machine.revision)).toEqual(before)
      counts.push(reads.mock.calls.length)
    }
    expect(counts.at(-1)).toBeLessThan(KEYS / 10)
  })

  test('saves the hash of the state before it, also while earlier hashes are pending', async () => {
    const run = async (rounds: readonly (readonly [KvCommand[], number, boolean])[]) => {
      const machine = kvStateMachine({ segmentBytes: 150, sweepAtOnce: 3, sweepPerCommand: 1 })
      const cooperative = machine.cooperative(loop)
      const expected = new Map<number, unknown>()
      for (const [commands, back, waits] of rounds) {
        machine.apply(commands.filter(({ type }) => type !== 'compact').map(toEntry))
        const revision = machine.revision - back
        if (revision <= Math.max(machine.compactRevision, 0)) continue
        expected.set(revision, { ...machine.hashKv(revision), revision: expect.any(Number) })
        applyCompact(machine, revision)
        if (waits) await cooperative.finishCompaction()
      }
      for (const [revision, hash] of expected)
        expect(await cooperative.hashKvBefore(revision)).toEqual(hash)
    }
    const write = fc.nat(40).map((at) => inTxn({ success: [op.put(`k${at}`, 'v')] }))
    const commands = fc.array(fc.oneof(write, write, anyCommand), { maxLength: 20, size: 'max' })
    const rounds = fc.array(fc.tuple(commands, fc.nat(3), fc.boolean()), { maxLength: 10 })
    await fc.assert(fc.asyncProperty(rounds, run), { numRuns: scaled(15, 60), seed: 1 })
  })
})
