import { createHash } from 'node:crypto'
import { codecOf } from '@coracle/etcd-protocol'
import type { SnapshotResponse } from '@coracle/etcd-protocol/wire'
import { encodeCommand, kvStateMachine, type KvStateMachine } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { bootstrapMembership, RaftError } from '@coracle/raft-core'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { describeEtcdDatabase, readEtcdDatabase } from '../../src/database/read-database.ts'
import { fillWithEverything, inMemory } from '../support/databases.ts'
import { type Harness, MEMBER_ID, startHarness, text, wireId } from '../support/harness.ts'

let harness: Harness
beforeEach(async () => {
  harness = await startHarness()
})
afterEach(() => harness[Symbol.asyncDispose]())

async function snapshotOf({ rpcs }: Pick<Harness, 'rpcs'>): Promise<readonly SnapshotResponse[]> {
  const messages = await rpcs('Maintenance/Snapshot')
  const codec = codecOf('etcdserverpb.SnapshotResponse')
  return messages.map((bytes) => codec.decode(bytes))
}

/** Concatenates the snapshot chunks, excluding the trailing checksum. */
function databaseIn(messages: readonly SnapshotResponse[]): Uint8Array {
  return new Uint8Array(Buffer.concat(messages.slice(0, -1).map(({ blob }) => blob)))
}

describe('a snapshot', () => {
  test('a snapshot is sent in 32 KiB chunks, followed by a SHA-256 checksum', async () => {
    for (let i = 0; i < 200; i++)
      await harness.client.call('KV/Put', { key: text(`k${i}`), value: new Uint8Array(1_000 + i) })
    const { revision } = harness.stateMachine
    const messages = await snapshotOf(harness)
    const pieces = messages.slice(0, -1)
    expect(pieces.slice(0, -1).every(({ blob }) => blob.length === 32 * 1024)).toBe(true)
    const file = databaseIn(messages)
    expect(messages.at(-1)?.blob).toEqual(
      new Uint8Array(createHash('sha256').update(file).digest()),
    )
    // etcdctl recognizes a complete file by its size.
    expect((file.length + 32) % 512).toBe(32)
    let left = file.length
    for (const { blob, remaining_bytes: remaining, version } of pieces) {
      left -= blob.length
      expect(Number(remaining)).toBe(left)
      expect(version).toBe('3.6.0')
    }
    expect(Number(messages.at(-1)?.remaining_bytes)).toBe(0)
    expect(left).toBe(0)
    expect(await describeEtcdDatabase(inMemory(file))).toMatchObject({
      revision,
      totalKeys: 200,
      sizeBytes: file.length,
      version: '3.6.0',
    })
  })

  test('a snapshot is consistent despite concurrent writes', async () => {
    await harness.client.call('KV/Put', { key: text('a'), value: text('before') })
    const asked = snapshotOf(harness)
    const { revision } = harness.stateMachine
    await harness.client.call('KV/Put', { key: text('a'), value: text('after') })
    const saved = await describeEtcdDatabase(inMemory(databaseIn(await asked)))
    expect(saved.revision).toBeLessThanOrEqual(revision + 1)
  })

  test('a snapshot contains history, leases, users, roles and alarms', async () => {
    const { stateMachine } = harness
    fillWithEverything(stateMachine)
    const file = databaseIn(await snapshotOf(harness))
    const contents = await readEtcdDatabase(inMemory(file))
    const restored = kvStateMachine()
    await restored.restore(encodeSnapshot(contents))
    const access = ({ auth }: KvStateMachine) => [
      ...auth.userNames().map((name) => auth.user(name)),
      ...auth.roleNames().map((name) => auth.role(name)),
    ]
    expect(access(restored)).toEqual(access(stateMachine))
    expect(restored.alarms()).toEqual(stateMachine.alarms())
    expect(restored.hashKv(0)).toEqual(stateMachine.hashKv(0))
    const times = (machine: KvStateMachine) =>
      machine.leases().map(({ id, ttl, remainingTtl }) => ({ id, ttl, remainingTtl }))
    expect(times(restored)).toEqual(times(stateMachine))
    expect(restored.keysOfLease(-7n)).toEqual([text('leased')])
  })
})

describe('defragmentation', () => {
  test('coalesces concurrent requests', async () => {
    let asked = 0
    const defragment = async (): Promise<void> => {
      asked += 1
      // Wait until the second Defragment request has arrived. Calls on one connection arrive in
      // order, so a Status round trip is enough.
      await both.client.call('Maintenance/Status')
    }
    await using both = await startHarness({ defragment })
    const answers = await Promise.all([
      both.client.call('Maintenance/Defragment'),
      both.client.call('Maintenance/Defragment'),
    ])
    // As in etcd, the response has no header.
    expect(answers).toEqual([{}, {}])
    expect(asked).toBe(1)
    await both.client.call('Maintenance/Defragment')
    expect(asked).toBe(2)
  })
})

describe('leadership transfer', () => {
  test('MoveLeader must be sent to the leader, and its target must be a voter', async () => {
    const { client, node } = harness
    const move = (id: bigint) => client.call('Maintenance/MoveLeader', { targetID: wireId(id) })
    expect(await move(MEMBER_ID)).toEqual({})
    const bad = { code: 9, details: 'etcdserver: bad leader transferee' }
    await expect(move(0x42n)).rejects.toMatchObject(bad)
    await expect(move(0n)).rejects.toMatchObject(bad)
    const { id } = node.status()
    const peers = [
      { id, address: 'a:1' },
      { id: '42', address: 'b:1' },
    ]
    const membership = bootstrapMembership(peers)
    node.changeStatus({ membership })
    node.onTransfer = () => Promise.reject(new RaftError('UNAVAILABLE', 'it took too long'))
    await expect(move(0x42n)).rejects.toMatchObject({
      code: 2,
      details: 'etcdserver: request timed out, leader transfer took too long',
    })
    const asked: unknown[] = []
    node.onTransfer = async (to) => void asked.push(to)
    expect(await move(0x42n)).toEqual({})
    expect(asked).toEqual(['42'])
    node.changeStatus({ membership: { ...membership, voters: [id], learners: ['42'] } })
    await expect(move(0x42n)).rejects.toMatchObject(bad)
    node.changeStatus({ role: 'follower', leader: '42' })
    await expect(move(MEMBER_ID)).rejects.toMatchObject({
      code: 9,
      details: 'etcdserver: not leader',
    })
  })
})

describe('a downgrade', () => {
  const ask = (action: number, version = '') =>
    harness.client.call('Maintenance/Downgrade', { action, version })

  test.each([
    ['', 'etcdserver: wrong downgrade target version format'],
    ['3.x', 'etcdserver: wrong downgrade target version format'],
    ['3.6.0', 'etcdserver: invalid downgrade target version'],
    ['3.4', 'etcdserver: invalid downgrade target version'],
    ['2.5', 'etcdserver: invalid downgrade target version'],
  ])('rejects target version %j', async (version, details) => {
    await expect(ask(0, version)).rejects.toMatchObject({ code: 3, details })
    await expect(ask(1, version)).rejects.toMatchObject({ code: 3, details })
  })

  test.each([
    ['validating', 0],
    ['enabling', 1],
  ])('%s a downgrade fails as unsupported', async (_, action) => {
    await expect(ask(action, '3.5.9')).rejects.toMatchObject({
      code: 12,
      details: expect.stringMatching(/^etcdserver: downgrade is not supported: /),
    })
    expect(await harness.client.call('Maintenance/Status')).toMatchObject({ downgradeInfo: {} })
    expect(harness.stateMachine.downgradeTarget).toBe('')
  })

  test('a downgrade that was started under an older release can be cancelled', async () => {
    const none = { code: 9, details: 'etcdserver: no inflight downgrade job' }
    await expect(ask(2)).rejects.toMatchObject(none)
    await harness.node.propose(encodeCommand({ type: 'downgrade', request: { target: '3.5.0' } }))
    const { downgradeInfo } = await harness.client.call('Maintenance/Status')
    expect(downgradeInfo).toEqual({ enabled: true, targetVersion: '3.5.0' })
    const busy = { code: 9, details: 'etcdserver: cluster has a downgrade job in progress' }
    await expect(ask(0, '3.5')).rejects.toMatchObject(busy)
    await expect(ask(1, '3.5')).rejects.toMatchObject(busy)
    await ask(2)
    await expect(ask(2)).rejects.toMatchObject(none)
  })
})

describe('alarms', () => {
  const alarm = (request: object) => harness.client.call('Maintenance/Alarm', request)

  test('alarms can be raised, listed and cleared by member and type', async () => {
    const [a, b] = [0x0an, 0xffff_ffff_ffff_fff0n]
    await alarm({ action: 1, memberID: wireId(a), alarm: 1 })
    expect(await alarm({ action: 1, memberID: wireId(b), alarm: 2 })).toMatchObject({
      alarms: [{ memberID: b, alarm: 2 }],
    })
    expect(await alarm({})).toMatchObject({
      alarms: [
        { memberID: 10, alarm: 1 },
        { memberID: b, alarm: 2 },
      ],
    })
    expect(await alarm({ alarm: 2 })).toMatchObject({ alarms: [{ memberID: b, alarm: 2 }] })
    // A request without a type does not clear any alarms.
    expect(await alarm({ action: 2 })).not.toHaveProperty('alarms')
    expect(await alarm({ action: 2, memberID: wireId(b), alarm: 1 })).not.toHaveProperty('alarms')
    const corrupt = { code: 15, details: 'etcdserver: corrupt cluster' }
    await expect(harness.client.call('KV/Put', { key: text('a') })).rejects.toMatchObject(corrupt)
    expect(await harness.client.call('KV/Range', { key: text('a') })).toHaveProperty('header')
    await alarm({ action: 2, memberID: wireId(b), alarm: 2 })
    expect(await alarm({})).toMatchObject({ alarms: [{ memberID: 10, alarm: 1 }] })
  })

  test('an alarm without a member id still blocks writes', async () => {
    expect(await alarm({ action: 1, alarm: 1 })).toMatchObject({ alarms: [{ alarm: 1 }] })
    expect(await harness.client.call('Maintenance/Status')).toMatchObject({
      errors: ['alarm:NOSPACE '],
    })
    const noSpace = { code: 8, details: 'etcdserver: mvcc: database space exceeded' }
    await expect(harness.client.call('KV/Put', { key: text('a') })).rejects.toMatchObject(noSpace)
    await alarm({ action: 2, alarm: 1 })
    expect(await harness.client.call('KV/Put', { key: text('a') })).toHaveProperty('header')
  })

  test('a request to raise an alarm without a type is ignored', async () => {
    expect(await alarm({ action: 1, memberID: 10 })).not.toHaveProperty('alarms')
    expect(await alarm({})).not.toHaveProperty('alarms')
  })
})
