/** Background work must finish even if no further command is applied. */
import { memoryStateFiles } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import {
  type EventLoop,
  isPlanned,
  kvStateMachine,
  type KvStateMachine,
  PairsGoneError,
} from '../src/index.ts'
import { applyTo, bytesIn, loop, metaAt, open, rounds, signal, until } from './on-disk.ts'
import { applyCompact, applyPut, range } from './requests.ts'

const SMALL = { sweepAtOnce: 3, sweepPerCommand: 1, segmentBytes: 400 }
const KEYS = 200

/** Writes each key twice, so that a compaction has `KEYS` versions to remove. */
function overwrite(machine: KvStateMachine): void {
  for (let n = 0; n < 2 * KEYS; n++) applyPut(machine, `key ${n % KEYS}`, 'v'.repeat(100))
}

const swept = (machine: KvStateMachine): Promise<void> =>
  until(() => machine.counts.compactedChanges === KEYS)

/** An event loop that runs its callbacks only on request. */
function pausedLoop(): EventLoop & { drain(): Promise<void> } {
  const turns: (() => void)[] = []
  return {
    now: () => 0,
    schedule: (turn) => void turns.push(turn),
    async drain() {
      for (await rounds(50); turns.length > 0; await rounds(50)) turns.shift()?.()
    },
  }
}

describe('a compaction on an idle store', () => {
  test('frees the space of an in-memory store, and does not change its hash', async () => {
    const machine = kvStateMachine(SMALL)
    overwrite(machine)
    const before = machine.sizeInUse
    const request = { revision: machine.revision }
    await applyTo(machine.cooperative(loop), { type: 'compact', request })
    const hash = machine.hash()
    await swept(machine)
    expect(before - machine.sizeInUse).toBeGreaterThan(KEYS * 100)
    expect(machine.hash()).toBe(hash)
  })

  test('runs on the first event loop that was passed to cooperative', async () => {
    const machine = kvStateMachine(SMALL)
    const [first, second] = [pausedLoop(), pausedLoop()]
    machine.cooperative(first)
    machine.cooperative(second)
    overwrite(machine)
    applyCompact(machine, machine.revision)
    await first.drain()
    expect(machine.counts.compactedChanges).toBe(KEYS)
  })

  test('resumes after a restart from a checkpoint that was taken during it', async () => {
    const files = memoryStateFiles()
    const before = await open(files)
    overwrite(before)
    applyCompact(before, before.revision)
    await before.persist(metaAt(1), { signal })
    await before[Symbol.asyncDispose]()

    const eventLoop = pausedLoop()
    const opening = open(files, { eventLoop })
    const loaded = opening.then((machine) => machine.sizeInUse)
    await eventLoop.drain()
    await using machine = await opening
    await eventLoop.drain()
    expect((await loaded) - machine.sizeInUse).toBeGreaterThan(KEYS * 100)
  })

  test('stops when an on-disk store is disposed', async () => {
    const eventLoop = pausedLoop()
    const machine = await open(memoryStateFiles(), { eventLoop, fileBytes: 1 << 20 })
    overwrite(machine)
    applyCompact(machine, machine.revision)
    await Promise.all([machine[Symbol.asyncDispose](), eventLoop.drain()])
    expect(machine.counts.compactedChanges).toBeLessThan(KEYS)
  })

  test('expires a stalled read that holds more than maxHeldBytes', async () => {
    const machine = kvStateMachine({ ...SMALL, maxHeldBytes: 5_000 })
    overwrite(machine)
    const result = await machine.cooperative(loop).range(range('key', 'kez'))
    if (result.type === 'failure' || !isPlanned(result.kvs)) throw new Error('not a large result')
    applyCompact(machine, machine.revision)
    await swept(machine)
    expect(() => [...result.kvs]).toThrow(PairsGoneError)
  })
})

test('garbage collection on an idle store expires a stalled read', async () => {
  await using machine = await open(memoryStateFiles(), { maxHeldBytes: 5_000 })
  overwrite(machine)
  await machine.persist(metaAt(1), { signal })
  const result = await machine.cooperative(loop).range(range('key', 'kez'))
  if (result.type === 'failure' || !isPlanned(result.kvs)) throw new Error('not a large result')
  applyCompact(machine, machine.revision)
  await machine.defragment()
  expect(() => [...result.kvs]).toThrow(PairsGoneError)
})

test('segments that fill up during a flush are flushed without further commands', async () => {
  const files = memoryStateFiles()
  await using machine = await open(files)
  overwrite(machine)
  await rounds(20_000)
  expect(await bytesIn(files)).toBeGreaterThan(2 * KEYS * 100)
})
