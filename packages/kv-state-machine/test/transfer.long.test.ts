/** Tests checkpoint transfers between durable stores. */
import { memoryStateDisk } from '@coracle/raft-core'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  type DurableKvStateMachine,
  encodeCommand,
  type KvCommand,
  kvStateMachine,
  type KvStateMachine,
} from '../src/index.ts'
import { metaAt, open, rounds, signal } from './on-disk.ts'
import { command } from './random-commands.ts'
import { applyCompact, applyDelete, applyPut, range } from './requests.ts'

async function* streamOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 333) yield bytes.subarray(at, at + 333)
}

async function snapshotFor(from: DurableKvStateMachine, to: DurableKvStateMachine) {
  await from.persist(metaAt(1), { signal })
  const snapshot = (await from.readSnapshot(to.snapshotBase()))!
  const chunks: Uint8Array[] = []
  for await (const chunk of snapshot.chunks) chunks.push(chunk)
  const bytes = Uint8Array.from(chunks.flatMap((chunk) => Array.from(chunk)))
  expect(bytes.length).toBe(snapshot.bytes)
  return bytes
}

/** Resolves with the number of bytes sent. */
async function transfer(from: DurableKvStateMachine, to: DurableKvStateMachine): Promise<number> {
  const bytes = await snapshotFor(from, to)
  await to.writeSnapshot(metaAt(1), streamOf(bytes))
  await to.adopt({ signal })
  return bytes.length
}

function expectSame(machine: KvStateMachine, model: KvStateMachine): void {
  expect(machine.hash()).toBe(model.hash())
  for (const { id } of model.leases())
    expect(machine.keysOfLease(id)).toEqual(model.keysOfLease(id))
  // The hash does not cover the index, so compare range reads as well.
  for (const revision of [0, model.compactRevision, model.revision - 2]) {
    const request = { ...range('\0', '\0'), revision, keysOnly: true }
    expect(machine.range(request)).toEqual(model.range(request))
  }
}

async function filled(): Promise<DurableKvStateMachine> {
  const machine = await open(memoryStateDisk().open(), { segmentBytes: 8_000 })
  for (let at = 0; at < 200; at++) applyPut(machine, `k${at}`, 'v'.repeat(1_000))
  return machine
}

test('an incremental snapshot propagates deletes that the leader has already compacted', async () => {
  const disk = memoryStateDisk()
  const [leader, away] = [await filled(), await open(disk.open())]
  const whole = await transfer(leader, away)
  applyDelete(leader, 'k10', 'k12')
  applyPut(leader, 'k5', 'new')
  applyCompact(leader, leader.revision)
  await leader.defragment()
  expect(await transfer(leader, away)).toBeLessThan(whole / 10)
  expectSame(away, leader)
  expectSame(await open(disk.open()), leader)
})

test('a truncated transfer is rejected and leaves no files behind', async () => {
  const files = memoryStateDisk().open()
  const receiver = await open(files)
  const bytes = await snapshotFor(await filled(), receiver)
  for (const length of [0, 3, 100, bytes.length >> 1, bytes.length - 8, bytes.length - 1]) {
    const writing = receiver.writeSnapshot(metaAt(1), streamOf(bytes.subarray(0, length)))
    await expect(writing).rejects.toThrow('truncated')
    expect(await files.names()).toEqual([])
  }
})

test.each([undefined, Uint8Array.of(), Uint8Array.of(99)])(
  'sends a full snapshot if the receiver does not support incremental transfers (base: %s)',
  async (base) => {
    const [leader, other] = [await filled(), kvStateMachine()]
    await leader.persist(metaAt(1), { signal })
    await other.restore((await leader.readSnapshot(base))!.chunks)
    expectSame(other, leader)
  },
)

const step = fc.record({
  commands: fc.array(command, { maxLength: 12 }),
  compactBack: fc.option(fc.nat(4), { freq: 2 }),
  member: fc.nat(1),
  action: fc.constantFrom('persist', 'defragment', 'send', 'send', 'send', 'take over'),
  wait: fc.nat(40),
})

test('members have identical state after random writes, compactions and snapshot transfers', async () => {
  const property = fc.asyncProperty(
    fc.array(step, { maxLength: 25, size: 'max' }),
    async (steps) => {
      const model = kvStateMachine()
      const log: { index: number; term: number; data: Uint8Array }[] = []
      const commit = (each: KvCommand): void => {
        log.push({ index: log.length + 1, term: 1, data: encodeCommand(each) })
        model.apply(log.slice(-1))
      }
      const memberOf = async (sweepAtOnce: number, segmentBytes: number) => {
        const disk = memoryStateDisk()
        const start = () => open(disk.open(), { sweepAtOnce, segmentBytes, fileBytes: 200 })
        return { start, machine: await start(), applied: 0 }
      }
      const members = [await memberOf(0, 100), await memberOf(100, 150)]
      for (const { commands, compactBack, member, action, wait } of steps) {
        commands.forEach(commit)
        if (compactBack !== null)
          commit({ type: 'compact', request: { revision: model.revision - compactBack } })
        const [one, other] = [members[member]!, members[1 - member]!]
        one.machine.apply(log.slice(one.applied))
        one.applied = log.length
        if (action === 'persist') await one.machine.persist(metaAt(1), { signal })
        else if (action === 'defragment') await one.machine.defragment()
        else if (action === 'take over') {
          await one.machine.writeSnapshot(metaAt(1), model.snapshot())
          await one.machine.adopt({ signal })
        } else {
          await transfer(one.machine, other.machine)
          other.applied = log.length
          if (wait % 2 === 0) other.machine = await other.start()
          expectSame(other.machine, model)
        }
        await rounds(wait)
        expectSame(one.machine, model)
      }
    },
  )
  await fc.assert(property, { numRuns: 200, seed: 16 })
})
