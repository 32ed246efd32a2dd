import { describe, expect, test } from 'vitest'
import { LogRetention } from '../../src/node/snapshots/log-retention.ts'
import { parseRetryAfter, retryAfterError } from '../../src/node/snapshots/retry-after.ts'
import { SnapshotMonitor } from '../../src/node/snapshots/snapshot-monitor.ts'
import { SnapshotSchedule } from '../../src/node/snapshots/snapshot-schedule.ts'
import type { StateReader } from '../../src/node/snapshots/state-reader.ts'
import { TransferBackoff } from '../../src/node/snapshots/transfer-backoff.ts'
import { resolveOptions } from '../../src/options.ts'
import type { Environment } from '../../src/platform/environment.ts'
import { expectBoundedBackoff } from '../support/backoff.ts'

describe('the snapshot schedule', () => {
  const GROWTH = {
    entries: 1,
    hasChanges: true,
    bytesApplied: 0,
    minBytes: 0,
    factor: 1,
    hasPeers: true,
    freeBytes: undefined as (() => number) | undefined,
  }

  function open(random = 0.5) {
    const clock = { nowMs: 500 }
    const environment = { now: () => clock.nowMs, random: () => random } as Environment
    const options = { snapshotBytes: 1_000, snapshotAgeMs: 4_000, snapshotEntries: 2_000 }
    const schedule = new SnapshotSchedule(environment, resolveOptions(options))
    const isDue = (growth: Partial<typeof GROWTH>) =>
      schedule.isDue({ ...GROWTH, ...growth }, clock.nowMs)
    return { clock, schedule, isDue }
  }

  test.each([
    [0, {}, 0.75],
    [1, {}, 1.25],
    [1, { factor: 2 }, 2.5],
    [1, { factor: 2, hasPeers: false }, 2],
  ])('with the random value %d and %o, scales size and age by %d', (random, growth, scale) => {
    const { clock, schedule, isDue } = open(random)
    schedule.noteTaken(300, 1_000)
    const isDueAt = (ageMs: number, bytes: number): boolean => {
      clock.nowMs = 1_000 + ageMs
      return isDue({ ...growth, bytesApplied: 300 + bytes })
    }
    const [ageMs, bytes] = [4_000 * scale, 1_000 * scale]
    expect([isDueAt(ageMs - 1, bytes - 1), isDueAt(ageMs, 0), isDueAt(0, bytes)]).toEqual([
      false,
      true,
      true,
    ])
  })

  const MiB = 1 << 20
  const plenty = () => Infinity

  test.each([
    ['large commands', { minBytes: 10 * MiB }, 40 * MiB - 1_024],
    ['large commands and a slow follower', { minBytes: 10 * MiB, factor: 2 }, 40 * MiB - 1_024],
    ['small commands', { minBytes: 100_000, entries: 1_000 }, 100_000],
    ['a medium snapshot', { minBytes: 128 * MiB }, 256 * MiB],
    ['a large snapshot', { minBytes: 320 * MiB }, 448 * MiB],
    ['a large snapshot and a slow follower', { minBytes: 320 * MiB, factor: 2 }, 640 * MiB],
    ['unknown free space', { minBytes: 10 * MiB, freeBytes: undefined }, 10 * MiB],
    ['little free space', { minBytes: 10 * MiB, freeBytes: () => 1_063 * MiB }, 10 * MiB],
    ['just enough space', { minBytes: 10 * MiB, freeBytes: () => 1_064 * MiB }, 40 * MiB - 1_024],
  ])('with %s, is due at its own size', (_, growth, bytes) => {
    for (const random of [0.5, 1]) {
      const { isDue } = open(random)
      const dueAt = bytes * (0.75 + random / 2)
      const due = [dueAt - 1, dueAt].map((bytesApplied) =>
        isDue({ freeBytes: plenty, ...growth, bytesApplied }),
      )
      expect(due).toEqual([false, true])
    }
  })

  test('ends a longer interval when the free space runs short', () => {
    const { isDue } = open()
    const minBytes = 10 * MiB
    expect(isDue({ minBytes, bytesApplied: 11 * MiB, freeBytes: plenty })).toBe(false)
    expect(isDue({ minBytes, bytesApplied: 15 * MiB, freeBytes: () => 0 })).toBe(true)
  })

  test('counts the age once the log has many empty entries', () => {
    const { clock, isDue } = open()
    clock.nowMs = 4_500
    const due = [10, 1_500].map((entries) => isDue({ entries, hasChanges: false }))
    expect(due).toEqual([false, true])
  })

  test('doubles the delay after each failure, up to a limit, until a snapshot succeeds', () => {
    const { clock, schedule } = open()
    const seconds = Array.from({ length: 8 }, () => schedule.noteFailure() / 1_000)
    expect(seconds).toEqual([1, 2, 4, 8, 16, 32, 64, 64])
    schedule.noteRead()
    expect([schedule.isBackingOff(clock.nowMs), schedule.noteFailure()]).toEqual([false, 1_000])
    clock.nowMs += 999
    expect(schedule.isBackingOff(clock.nowMs)).toBe(true)
    clock.nowMs += 1
    expect(schedule.isBackingOff(clock.nowMs)).toBe(false)
  })
})

describe('the retry of a snapshot transfer', () => {
  function open() {
    const backoff = new TransferBackoff({ electionTicks: 10 })
    /** Returns the delay in ticks. */
    function fail({ isStall = false, requestedTicks = 0 } = {}): number {
      backoff.noteFailure(100, { isStall, requestedTicks })
      return backoff.retryAtTick - 100
    }
    return { backoff, fail }
  }

  test('is immediate at first, and then backs off up to a limit', () => {
    const { backoff, fail } = open()
    const { stallTicks } = backoff
    const delays = Array.from({ length: 20 }, () => fail())
    expectBoundedBackoff(delays)
    expect([delays[0], backoff.stallTicks]).toEqual([0, stallTicks])
  })

  test('is immediate again only if the last attempt made progress', () => {
    const { backoff, fail } = open()
    const delays = [5, 5, 4, 6].map((bytes) => {
      backoff.noteResumed(bytes)
      return fail()
    })
    expect(delays.map((ticks) => ticks === 0)).toEqual([true, false, false, true])
  })

  test('waits longer after each stall, and tolerates a longer stall', () => {
    const { backoff, fail } = open()
    const stalls = Array.from({ length: 20 }, () => ({
      delay: fail({ isStall: true }),
      timeout: backoff.stallTicks,
    }))
    expectBoundedBackoff(stalls.map(({ delay }) => delay))
    expectBoundedBackoff(stalls.map(({ timeout }) => timeout))
  })

  test('waits as long as the receiver requests, up to 64 election timeouts', () => {
    const { fail } = open()
    expect([fail({ requestedTicks: 200 }), fail({ requestedTicks: 9_999 })]).toEqual([200, 640])
    const failures = [retryAfterError('full', 1_234.5), new Error('cut'), undefined]
    expect(failures.map(parseRetryAfter)).toEqual([1_235, 0, 0])
  })
})

test('the node waits longer for a stalled copy after each one that it abandons', () => {
  const monitor = new SnapshotMonitor({ electionTicks: 1, tickMs: 100 }, () => {})
  function ticksUntilAbandoned(canAbandon: boolean): number {
    let [ticks, isAbandoned] = [0, false]
    const abandon = () => ((isAbandoned = true), canAbandon)
    const reader = { tick: () => ++ticks, abandon } as unknown as StateReader
    for (let tick = 0; tick < 50_000; tick++) if (!isAbandoned) monitor.tick(reader, () => true)
    return ticks
  }
  expect(ticksUntilAbandoned(false)).toBe(ticksUntilAbandoned(false))
  const timeouts = Array.from({ length: 12 }, () => ticksUntilAbandoned(true))
  expectBoundedBackoff(timeouts)
  expect(timeouts.at(-1)).toBeLessThan(50_000)
})

describe('the log that a leader retains for the receiver of a snapshot', () => {
  /** Follower c receives a snapshot of 100 bytes at index 10. The log could be compacted up to 90. */
  function open() {
    const follower = { id: 'c', matchIndex: 0 }
    let compactedIndex = 0
    const raft = {
      lastIndex: 20,
      peers: [{ id: 'b', matchIndex: 90 }, follower],
      compact: (index: number) => ((compactedIndex = index), null),
    }
    const applier = { bytesApplied: 1_000 }
    const options = { snapshotBytes: 50, electionTicks: 3 }
    const warnings: string[] = []
    const retention = new LogRetention({
      report: (message: string) => warnings.push(message),
      raft,
      applier,
      options,
      trace: null,
    } as never)
    retention.retainFor('c', { position: { index: 10 }, totalBytes: 100 })
    for (const index of [90, 5]) retention.compactUpTo(index)
    /** Ticks, and returns how far the log is compacted. */
    function tick(matchIndex: number, lastIndex: number): number {
      follower.matchIndex = matchIndex
      raft.lastIndex = lastIndex
      retention.tick()
      return compactedIndex
    }
    return { raft, applier, retention, warnings, tick }
  }

  test('is released once a round after the transfer takes less than an election timeout', () => {
    const { tick } = open()
    expect([tick(0, 20), tick(10, 20)]).toEqual([10, 10])
    expect([tick(15, 30), tick(15, 30), tick(20, 30)]).toEqual([15, 15, 20])
    expect([tick(29, 40), tick(30, 40)]).toEqual([29, 90])
  })

  test('is released once the follower has the whole log', () => {
    expect(open().tick(20, 20)).toBe(90)
  })

  test('is released if it grows by more than twice the snapshot size in one round', () => {
    const { applier, tick } = open()
    applier.bytesApplied += 200
    expect([tick(0, 20), tick(10, 20)]).toEqual([10, 10])
    applier.bytesApplied += 200
    expect(tick(10, 20)).toBe(10)
    applier.bytesApplied += 1
    expect(tick(10, 20)).toBe(90)
  })

  test.each([
    ['has only received a snapshot', 1, true, [10]],
    ['has completed a round of entries', 2, true, [10, 20]],
    ['has caught up with a snapshot', 2, true, [40]],
    ['has caught up without a snapshot', 2, false, [40]],
  ])(
    'outgrows a follower again after it %s (warnings in total: %i)',
    (_, count, hasTransfer, matchIndexes) => {
      const { applier, retention, warnings, tick } = open()
      const transfer = () => retention.retainFor('c', { position: { index: 10 }, totalBytes: 100 })
      applier.bytesApplied += 201
      tick(0, 20)
      if (hasTransfer) transfer()
      for (const [round, matchIndex] of matchIndexes.entries())
        tick(matchIndex, Math.max(matchIndex, 20 + 10 * round))
      transfer()
      applier.bytesApplied += 201
      tick(0, 50)
      expect(warnings).toEqual(Array(count).fill(expect.stringContaining('grows faster than c')))
    },
  )

  test('is released permanently when the node stops leading', () => {
    const { raft, tick } = open()
    const peers = raft.peers.splice(0)
    expect(tick(0, 20)).toBe(90)
    raft.peers.push(...peers)
    expect(tick(0, 20)).toBe(90)
  })
})
