import { expect, test } from 'vitest'
import {
  type KvChange,
  type KvContents,
  kvStateMachine,
  type KvStateMachine,
} from '../src/index.ts'
import { encodeSnapshot } from '../src/snapshot/snapshot-codec.ts'
import { applyCompact, applyDelete, applyPut, bytes, pairs, read } from './requests.ts'

const ALL = ['\0', '\0'] as const

function change(key: string, revision: number, options: Partial<KvChange['kv']> = {}): KvChange {
  const kv = {
    key: bytes(key),
    value: bytes(`${key}@${revision}`),
    createRevision: revision,
    modRevision: revision,
    version: 1,
    lease: 0n,
    ...options,
  }
  return { kv, sub: 0, isDeletion: false }
}

function deletion(key: string, revision: number): KvChange {
  return { ...change(key, revision), isDeletion: true }
}

function contents(changes: readonly KvChange[], compactRevision = -1): KvContents {
  return {
    revision: 9,
    compactRevision,
    leases: () => [{ id: 5n, ttl: 60, remainingTtl: 30, renewal: 1 }],
    auth: { enabled: false, revision: 1, users: [], roles: [] },
    alarms: [],
    async *changes() {
      yield await Promise.resolve(changes)
    },
  }
}

async function restored(from: KvContents): Promise<KvStateMachine> {
  const machine = kvStateMachine()
  await machine.restore(encodeSnapshot(from))
  return machine
}

test('a store restored from imported data serves reads and writes', async () => {
  const machine = await restored(contents([change('a', 2, { lease: 5n }), change('b', 4)]))
  expect(pairs(read(machine, ...ALL))).toEqual(['a=a@2', 'b=b@4'])
  expect(machine.lease(5n)).toMatchObject({ ttl: 60, remainingTtl: 30 })
  expect(machine.keysOfLease(5n)).toEqual([bytes('a')])
  applyPut(machine, 'c', 'x')
  expect(machine.revision).toBe(10)
})

test('contents() captures the full history and is isolated from later writes', async () => {
  const machine = kvStateMachine()
  for (let at = 0; at < 5_000; at++) applyPut(machine, `k${at % 700}`, 'x'.repeat(at % 90))
  applyCompact(machine, 3_000)
  applyDelete(machine, 'k1', 'k2')
  const before = machine.hashKv(0)
  const frozen = machine.contents()
  applyDelete(machine, ...ALL)
  applyCompact(machine, machine.revision)
  expect((await restored(frozen)).hashKv(0)).toEqual(before)
})

test('importing ignores old key versions that compaction would have removed', async () => {
  const changes = [
    change('a', 2),
    change('gone', 3),
    change('a', 4, { createRevision: 2, version: 2 }),
    deletion('gone', 5),
    change('b', 6),
  ]
  const machine = await restored(contents(changes, 6))
  const clean = await restored(contents([changes[2]!, changes[4]!], 6))
  expect(machine.hash()).toBe(clean.hash())
  expect(machine.keyCount).toBe(2)
})

test('importing keeps a key whose lease does not exist, as in etcd', async () => {
  const machine = await restored(contents([change('a', 2, { lease: 7n })]))
  expect(pairs(read(machine, 'a'))).toEqual(['a=a@2'])
  expect((await restored(machine.contents())).hash()).toBe(machine.hash())
})

test('importing rejects changes that are not in revision order', async () => {
  await expect(restored(contents([change('a', 4), change('b', 3)]))).rejects.toThrow('not sorted')
})
