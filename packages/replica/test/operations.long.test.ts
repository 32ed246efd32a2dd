import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { startMember } from '@coracle/cluster'
import { memoryDisk } from '@coracle/storage-memory'
import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { readBackup, type ReplicaOptions, restoreBackup } from '../src/index.ts'
import { counter, directory, start, startInRealTime, virtualNetwork } from './support.ts'

test('a backup preserves the state and the idempotency keys', async () => {
  const original = await startInRealTime(counter, { location: await directory() })
  const key = { idempotencyKey: 'first' }
  await original.commands.add(5, key)
  const backup = await buffer(original.backup())
  expect((await readBackup(counter, backup)).state).toEqual({ count: 5 })
  const location = await directory()
  await restoreBackup(backup, { location })
  const { commands } = await startInRealTime(counter, { location })
  expect([await commands.add(5, key), await commands.add(1)]).toEqual([5, 6])
})

test('readBackup() and restoreBackup() throw a descriptive error for a key-value server backup', async () => {
  const stateMachine = {
    durableIndex: 0,
    apply: (commands: readonly unknown[]) => commands,
    async *snapshot() {
      yield Buffer.from('CKVS')
    },
    async restore() {},
  }
  await using member = await startMember({ stateMachine, location: await directory(), log() {} })
  const etcdSnapshot = Buffer.from(`${'00'.repeat(16)}edda0ced`, 'hex')
  const location = await directory()
  for (const backup of [await buffer(member.backup()), etcdSnapshot]) {
    await expect(readBackup(counter, backup)).rejects.toThrow('backup of a key-value server')
    await expect(restoreBackup(backup, { location })).rejects.toThrow('with restoreEmbedded')
  }
})

test.each(['', '.missing'])('a rejected machine closes the file stream (%j)', async (suffix) => {
  const stream = createReadStream(import.meta.filename + suffix)
  const closed = new Promise<void>((resolve) => stream.on('close', resolve))
  await expect(readBackup(null as never, stream)).rejects.toThrow(TypeError)
  expect(stream.destroyed).toBe(true)
  await closed
})

test('lead() resolves normally when the replica is closed', async () => {
  const replica = await start(counter, { storage: memoryDisk().open() })
  const leading = replica.lead(async () => {
    for (;;) await replica.commands.add(1)
  })
  await until('it works', () => replica.read(({ count }) => count > 0))
  await replica.close()
  await expect(leading).resolves.toBeUndefined()
})

/** Starts three voters and a learner. */
async function startFour() {
  const shared = { network: virtualNetwork(), founders: ['a', 'b', 'c'] }
  const startAt = (address: string) =>
    start(counter, { ...shared, address, storage: memoryDisk().open() })
  const voters = await Promise.all(shared.founders.map(startAt))
  const learner = await startAt('d')
  const rank = ({ status }: typeof learner) => Number(status().role !== 'leader')
  const [leader, follower] = voters.toSorted((a, b) => rank(a) - rank(b))
  return { leader: leader!, follower: follower!, learner }
}

test('does not promote a learner that is shutting down', async () => {
  const { leader, follower, learner } = await startFour()
  const { id } = learner.status()
  const reading = learner.read(() => 0, { consistency: { atLeast: 1e9 } }).catch(() => {})
  const closed = learner.close()
  await Promise.all([follower.close(), closed, reading])
  expect(leader.status().members.find((each) => each.id === id)).toMatchObject({ isVoter: false })
})

test('a replica that starts without a quorum serves local reads', async () => {
  const shared = { network: virtualNetwork(), founders: ['a', 'b'] }
  const disks = { a: memoryDisk(), b: memoryDisk() }
  const startAt = (address: 'a' | 'b', options: ReplicaOptions = {}) => {
    disks[address].crash()
    return start(counter, { ...shared, address, storage: disks[address].open(), ...options })
  }
  const first = await Promise.all([startAt('a'), startAt('b')])
  await first[0].commands.add(5)
  for (const replica of first) await replica.close()

  const a = await startAt('a', { waitForMajority: false })
  expect(await a.read(({ count }) => count, { consistency: { atLeast: 0 } })).toBe(5)
  expect(a.health().isReady).toBe(false)
  const [count] = await Promise.all([a.commands.add(1), startAt('b')])
  expect(count).toBe(6)
  await until('the replica is ready', () => a.health().isReady)
})

test('lead() still works after leave() fails', async () => {
  const replica = await start(counter, { storage: memoryDisk().open() })
  await expect(replica.leave()).rejects.toThrow('the last member')
  await replica.lead(() => replica.commands.add(1))
  expect(await replica.read(({ count }) => count)).toBe(1)
})

test('startReplica() rejects an unknown option', async () => {
  const options = { location: await directory(), timeout: 1 }
  await expect(start(counter, options)).rejects.toThrow(
    'startReplica: unknown option timeout: did you mean timeoutMs',
  )
})
