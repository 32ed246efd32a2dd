/** A store in a group that pauses while it is idle. */
import { bootstrapMembership, type Environment, sharedTransport } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { until, virtualWorld } from '@coracle/test-clock'
import { LONG } from '@coracle/tooling-vitest/long'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'
import { kvStateMachine, startKvStore } from '../src/index.ts'

const RETENTION_MS = 4_000

async function startPaused() {
  const { environment, clock } = virtualWorld()
  const network = memoryNetwork({ environment })
  const membership = bootstrapMembership(['a', 'b', 'c'].map((id) => ({ id, address: '' })))
  /** Counts the callbacks of the nodes and stores, but not those of the shared transports. */
  const calls = { count: 0 }
  const counted = (callback: () => void) => () => {
    calls.count += 1
    callback()
  }
  const counting = (base: Environment): Environment => ({
    ...base,
    schedule: (callback) => base.schedule(counted(callback)),
    every: (intervalMs, callback) => base.every(intervalMs, counted(callback)),
    after: (delayMs, callback) => base.after!(delayMs, counted(callback)),
  })
  const members = await Promise.all(
    membership.voters.map(async (id) => {
      const shared = sharedTransport(network.transport(id), { id, environment })
      onTestFinished(() => shared.close())
      const stateMachine = kvStateMachine()
      const kv = await startKvStore({
        ...shared.nodeOptions,
        environment: counting(shared.nodeOptions.environment!),
        transport: shared.group('room'),
        storage: memoryStorage(),
        membership,
        stateMachine,
        autoCompaction: { mode: 'periodic', retentionMs: RETENTION_MS },
        quotaBackendBytes: 1 << 20,
      })
      onTestFinished(() => kv.close())
      return { id, kv, stateMachine }
    }),
  )
  const paused = () => until(() => members.every(({ kv }) => kv.node.status().isPaused))
  await paused()
  const leader = members.find(({ kv }) => kv.node.status().role === 'leader')!
  const followers = members.filter((member) => member !== leader)
  return { members, leader, followers, network, clock, calls, paused }
}

test('a paused store compacts its history, and then runs no callbacks', async () => {
  const { members, leader, followers, clock, calls, paused } = await startPaused()
  const { kv } = followers[0]!
  await using mirror = await kv.mirror({ prefix: '' })
  const watch = kv.watch({ prefix: '' })
  for (const value of ['first', 'second']) {
    const event = watch.next()
    const { revision } = await leader.kv.put('key', value)
    expect((await event).value).toMatchObject({ type: 'put', pair: { modRevision: revision } })
    await paused()
    expect(mirror.revision).toBe(revision)
    await clock.sleep(1.5 * RETENTION_MS)
    await paused()
    for (const { stateMachine } of members) expect(stateMachine.compactRevision).toBe(revision)
    calls.count = 0
    await clock.sleep(RETENTION_MS)
    expect(calls.count).toBe(0)
  }
})

test('a lease expires on time in a paused group', async () => {
  const { leader, followers, clock, paused } = await startPaused()
  const { kv, stateMachine } = followers[0]!
  const lease = await leader.kv.leases.grant(8)
  const expiry = clock.sleep(7_900)
  await leader.kv.put('key', 'value', { lease })
  await paused()
  await expiry
  expect(kv.node.status().isPaused).toBe(true)
  expect(stateMachine.keyCount).toBe(1)
  await clock.sleep(400)
  expect(stateMachine.keyCount).toBe(0)
})

test('a lease expires without any request after a paused group has lost its leader', async () => {
  const { leader, followers, network, clock, paused } = await startPaused()
  await leader.kv.leases.grant(8)
  await paused()
  const others = followers.map(({ id }) => id)
  network.partition([leader.id], others)
  await clock.sleep(15_000)
  for (const { stateMachine } of followers) expect(stateMachine.leases()).toEqual([])
})

test('a lease that is kept alive outlasts the pauses between its renewals', LONG, async () => {
  const { leader, followers, clock, paused } = await startPaused()
  await using lease = await followers[0]!.kv.lease(15)
  await paused()
  await clock.sleep(40_000)
  expect(leader.stateMachine.leases()).toMatchObject([{ id: lease.id }])
})
