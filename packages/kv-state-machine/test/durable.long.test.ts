import { memoryStateDisk, type StateFiles, systemEnvironment } from '@coracle/raft-core'
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import {
  durableKvStateMachine,
  encodeCommand,
  kvStateMachine,
  type KvCommand,
  type KvStateMachine,
} from '../src/index.ts'
import { bytesIn, metaAt, open, rounds, signal } from './on-disk.ts'
import { command, range as anyRange } from './random-commands.ts'
import { applyCompact, applyDelete, applyPut, del, pairs, range, read } from './requests.ts'

// Use tiny sizes so that a few commands fill segments, pages and files.
vi.mock('../src/engine/sizes.ts', () => ({
  SEGMENT_BYTES: 400,
  SEGMENT_SLOTS: 16,
  PAGE_BYTES: 60,
  FILE_BYTES: 1_000,
  MAX_UNFLUSHED_FILES: 5,
  MAX_HASHED_BYTES: 0,
}))

function commandAt(index: number, of: KvCommand) {
  return { index, term: 1, data: encodeCommand(of) }
}

const step = fc.oneof(
  { weight: 30, arbitrary: fc.record({ type: fc.constant('apply'), command }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constant('range'), request: anyRange }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('wait'), rounds: fc.nat(60) }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('persist') }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('begin') }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('crash') }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('receive') }) },
)

type Step = typeof step extends fc.Arbitrary<infer Each> ? Each : never

describe('durable store', () => {
  test('the durable store matches the in-memory store across crashes, compactions and snapshot installs', async () => {
    const run = async (steps: readonly Step[], cacheBytes: number): Promise<void> => {
      const disk = memoryStateDisk()
      const options = { sweepAtOnce: 3, sweepPerCommand: 1, cacheBytes }
      let machine = durableKvStateMachine(disk.open(), options)
      await machine.loadSnapshot({ signal })
      const model = kvStateMachine()
      const log: KvCommand[] = []
      const restart = async (): Promise<void> => {
        disk.crash()
        machine = durableKvStateMachine(disk.open(), options)
        const from = (await machine.loadSnapshot({ signal }))?.position.index ?? 0
        machine.apply(log.slice(from).map((each, at) => commandAt(from + at + 1, each)))
      }
      let persisting: Promise<unknown> = Promise.resolve()
      for (const next of steps) {
        if (next.type === 'apply' && 'command' in next) {
          log.push(next.command)
          const commands = [commandAt(log.length, next.command)]
          expect(machine.apply(commands)).toEqual(model.apply(commands))
        } else if ('request' in next) {
          expect(machine.range(next.request)).toEqual(model.range(next.request))
        } else if ('rounds' in next) await rounds(next.rounds)
        else if (next.type === 'crash') {
          await restart()
          persisting = Promise.resolve()
        } else if (next.type === 'receive') {
          await persisting
          await machine.writeSnapshot(metaAt(log.length), model.snapshot())
          await machine.adopt({ signal })
        } else {
          await persisting
          persisting = machine.persist(metaAt(log.length), { signal })
          if (next.type === 'persist') await persisting
          // Ignore errors, because a simulated crash may interrupt this checkpoint.
          else persisting.catch(() => {})
        }
      }
      await persisting
      await restart()
      expect(machine.hash()).toBe(model.hash())
      expect(machine.hashKv(0)).toEqual(model.hashKv(0))
      expect(machine.leases()).toEqual(model.leases())
      for (const { id } of model.leases())
        expect(machine.keysOfLease(id)).toEqual(model.keysOfLease(id))
      expect(pairs(read(machine, '\0', '\0'))).toEqual(pairs(read(model, '\0', '\0')))
    }
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 150, size: 'max' }),
        fc.constantFrom(0, 1_000, 1 << 20),
        run,
      ),
      { numRuns: 100, seed: 16 },
    )
  })

  test('disk usage is proportional to live data', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    const sizes: number[] = []
    for (let index = 1; index <= 3_000; index++) {
      applyPut(machine, `k${(index * 7) % 50}`, 'v'.repeat(60))
      if (index % 100 === 0) applyCompact(machine, machine.revision)
      if (index % 130 !== 0) continue
      await machine.persist(metaAt(index), { signal })
      sizes.push(await bytesIn(files))
    }
    // The store holds 50 live records and up to 130 old versions, of about 90 bytes each.
    expect(Math.max(...sizes)).toBeLessThan(60_000)
  })

  test('compaction does not block on a slow disk', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    const readNow = files.readNow.bind(files)
    vi.spyOn(files, 'read').mockImplementation(async (name, offset, length) => {
      await rounds(2)
      return readNow(name, offset, length)
    })
    vi.spyOn(files, 'readNow').mockImplementation(() => {
      throw new Error('unexpected blocking read')
    })
    for (let index = 1; index <= 2_000; index++) {
      applyPut(machine, `k${(index * 7) % 50}`, 'v'.repeat(60))
      if (index % 100 === 0) applyCompact(machine, machine.revision)
      await rounds(10)
    }
    await machine.persist(metaAt(1), { signal })
    // The store holds 50 live records and up to 100 old versions, of about 90 bytes each.
    expect(machine.size).toBeLessThan(40_000)
  })

  test('frequent checkpoints do not accumulate small files', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    for (let index = 1; index <= 200; index++) {
      applyPut(machine, `k${index}`, 'v')
      await machine.persist(metaAt(index), { signal })
    }
    expect((await files.names()).length).toBeLessThan(25)
  })

  test('a slow reader gets a complete result despite concurrent garbage collection', async () => {
    const turns: (() => void)[] = []
    const machine = await open(memoryStateDisk().open())
    for (let at = 0; at < 3_000; at++) applyPut(machine, `k${1_000 + (at % 2_500)}`, `v${at}`)
    await machine.persist(metaAt(1), { signal })
    const loop = { schedule: (turn: () => void) => void turns.push(turn), now: () => 0 }
    const expected = pairs(read(machine, '\0', '\0'))
    const reading = machine.cooperative(loop).range(range('\0', '\0'))
    while (turns.length > 0) turns.shift()?.()
    const result = await reading
    if (result.type === 'failure') throw new Error(result.code)
    const found: string[] = []
    for (const kv of result.kvs) {
      found.push(...pairs({ kvs: [kv] }))
      if (found.length % 500 !== 0) continue
      applyCompact(machine, machine.revision)
      for (let at = 0; at < 400; at++) applyPut(machine, `new${at}`, 'x'.repeat(40))
      await machine.persist(metaAt(1 + found.length), { signal })
    }
    expect(found).toEqual(expected)
  })

  test('reads do not block while the disk is slow', async () => {
    const disk = memoryStateDisk()
    const files = disk.open()
    const model = kvStateMachine()
    const machine = await open(files)
    for (let at = 0; at < 300; at++)
      for (const each of [machine, model]) applyPut(each, `k${at % 90}`, `v${at}`)
    await machine.persist(metaAt(1), { signal })
    const readNow = vi.spyOn(files, 'readNow')
    vi.spyOn(files, 'read').mockImplementation(async (name, offset, length) => {
      await rounds(3)
      return disk.open().readNow(name, offset, length)
    })
    const loop = { schedule: (turn: () => void) => queueMicrotask(turn), now: () => 0 }
    const cooperative = machine.cooperative(loop)
    const request = range('k1', 'k8')
    const reading = cooperative.range(request)
    const txn = cooperative.readTxn({
      compare: [],
      success: [{ type: 'range', request }],
      failure: [],
    })
    const hash = cooperative.hashKv(0)
    // This write must not be visible to the reads already in flight.
    applyPut(machine, 'k2', 'later')
    expect(await reading).toEqual(model.range(request))
    expect(await txn).toMatchObject({ results: [model.range(request)] })
    expect(await hash).toEqual(model.hashKv(0))
    expect(readNow).not.toHaveBeenCalled()
  })

  test('a transaction reads multiple keys from disk concurrently', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    for (let at = 0; at < 300; at++) applyPut(machine, `k${at}`, `v${at}`)
    await machine.persist(metaAt(1), { signal })
    const events: string[] = []
    vi.spyOn(files, 'read').mockImplementation(async (name, offset, length) => {
      events.push('begin')
      await rounds(3)
      events.push('end')
      return files.readNow(name, offset, length)
    })
    const requests = ['k200', 'missing', 'k1'].map((key) => range(key))
    const answer = await machine.cooperative({ schedule: queueMicrotask, now: () => 0 }).readTxn({
      compare: [],
      success: requests.map((request) => ({ type: 'range', request })),
      failure: [],
    })
    expect(answer).toMatchObject({ results: requests.map((request) => machine.range(request)) })
    expect(events).toEqual(['begin', 'begin', 'end', 'end'])
  })

  test('disk errors propagate to readers', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    for (let at = 0; at < 300; at++) applyPut(machine, `k${at}`, `v${at}`)
    await machine.persist(metaAt(1), { signal })
    vi.spyOn(files, 'read').mockRejectedValue(new Error('the disk is gone'))
    const cooperative = machine.cooperative({ schedule: queueMicrotask, now: () => 0 })
    await expect(cooperative.range(range('k1'))).rejects.toThrow('the disk is gone')
    await expect(cooperative.hashKv(0)).rejects.toThrow('the disk is gone')
  })

  test('a durable store can install a snapshot from an in-memory store', async () => {
    const released: KvStateMachine = kvStateMachine()
    for (let at = 0; at < 300; at++) applyPut(released, `k${at % 70}`, `v${at}`)
    applyDelete(released, 'k1', 'k2')
    applyCompact(released, 200)
    const disk = memoryStateDisk()
    const machine = await open(disk.open())
    await machine.writeSnapshot(metaAt(9), released.snapshot())
    disk.crash()
    const again = await open(disk.open())
    expect(again.hash()).toBe(released.hash())
    expect(again.hashKv(250)).toEqual(released.hashKv(250))
  })

  test('an open snapshot does not prevent newer files from being deleted', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    const overwrite = async (index: number): Promise<void> => {
      for (let at = 0; at < 50; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
      applyCompact(machine, machine.revision)
      await machine.defragment()
      await machine.persist(metaAt(index), { signal })
    }
    await overwrite(1)
    const [chunks, hash, bytes] = [machine.snapshot(), machine.hash(), await bytesIn(files)]
    for (let index = 2; index < 20; index++) await overwrite(index)
    expect(await bytesIn(files)).toBeLessThan(3 * bytes)
    const restored = kvStateMachine()
    await restored.restore(chunks)
    expect(restored.hash()).toBe(hash)
  })

  test('defragmentation does not deadlock with a large command', async () => {
    const machine = await open(memoryStateDisk().open(), { segmentBytes: 10_000, sweepAtOnce: 0 })
    for (let at = 0; at < 3_000; at++) applyPut(machine, `k${at % 2_900}`, 'v')
    await machine.persist(metaAt(1), { signal })
    const cooperative = machine.cooperative(systemEnvironment())
    const applying = cooperative.apply([
      commandAt(2, { type: 'compact', request: { revision: machine.revision } }),
      commandAt(3, { type: 'delete-range', request: del('\0', '\0') }),
    ])
    await Promise.all([machine.defragment(), applying])
    expect(machine.keyCount).toBe(0)
  })

  test('compaction frees space even when the store is idle', async () => {
    const machine = await open(memoryStateDisk().open())
    for (let at = 0; at < 500; at++) applyPut(machine, 'k', 'v'.repeat(60))
    applyCompact(machine, machine.revision)
    await rounds(1_000)
    expect(machine.sizeInUse).toBeLessThan(200)
  })

  test('compaction reads only data written since the previous compaction', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    for (let at = 0; at < 2_000; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
    applyCompact(machine, machine.revision)
    for (let at = 0; at < 10; at++) applyPut(machine, `k${at}`, 'w')
    await machine.persist(metaAt(1), { signal })
    const before = machine.hashKv(0)
    const cooperative = machine.cooperative({ schedule: queueMicrotask, now: () => 0 })
    const reads = vi.spyOn(files, 'readNow')
    applyCompact(machine, machine.revision)
    await rounds(1_000)
    expect(reads.mock.calls.length).toBeLessThan(5)
    expect(await cooperative.hashKvBefore(machine.revision)).toEqual(before)
  })

  test('hashKvBefore returns the pre-compaction hash', async () => {
    const run = async (rounds: readonly (readonly [readonly KvCommand[], number])[]) => {
      const machine = await open(memoryStateDisk().open())
      const cooperative = machine.cooperative({ schedule: queueMicrotask, now: () => 0 })
      for (const [commands, back] of rounds) {
        machine.apply(commands.map((each) => commandAt(1, each)))
        const revision = machine.revision - back
        if (revision <= Math.max(machine.compactRevision, 0)) continue
        const before = machine.hashKv(revision)
        applyCompact(machine, revision)
        expect(await cooperative.hashKvBefore(revision)).toEqual(before)
      }
    }
    const round = fc.tuple(fc.array(command, { maxLength: 20 }), fc.nat(3))
    await fc.assert(fc.asyncProperty(fc.array(round), run), { numRuns: 200, seed: 16 })
  })

  test('a bit flip in any file is detected and reported with the file name', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    for (let at = 0; at < 12; at++) applyPut(machine, `k${at}`, 'v'.repeat(30))
    await machine.persist(metaAt(1), { signal })
    for (const name of await files.names())
      for (const at of files.readNow(name, 0, Infinity).keys()) {
        const onCorruption = vi.fn()
        const opened = open(withCorrupted(files, name, at), { onCorruption })
        const reading = opened.then((again) => read(again, '\0', '\0'))
        await expect(reading).rejects.toThrow(`is corrupted: the file ${name} `)
        expect(onCorruption).toHaveBeenCalledOnce()
      }
  })

  test('the error for a missing file includes the file name', async () => {
    const files = memoryStateDisk().open()
    const machine = await open(files)
    applyPut(machine, 'k', 'v')
    await machine.persist(metaAt(1), { signal })
    await files.remove('segments-1')
    await expect(open(files)).rejects.toThrow('the file segments-1 is missing')
  })
})

/** Wraps `files` so that reads of one file return a flipped bit. */
function withCorrupted(files: StateFiles, corrupted: string, position: number): StateFiles {
  const readNow = (name: string, offset: number, length: number): Uint8Array => {
    const bytes = files.readNow(name, offset, length)
    const at = position - offset
    if (name !== corrupted || at < 0 || at >= bytes.byteLength) return bytes
    return bytes.map((byte, each) => (each === at ? byte ^ 1 : byte))
  }
  return {
    readNow,
    read: readNow,
    names: () => files.names(),
    write: (name, chunks) => files.write(name, chunks),
    remove: (name) => files.remove(name),
    [Symbol.asyncDispose]: () => files[Symbol.asyncDispose](),
  }
}
