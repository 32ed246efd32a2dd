import { describe, expect, test } from 'vitest'
import {
  encodeCommand,
  encodeMigrationCommand,
  type KvCommand,
  migrationOf,
  type MigrationTransition,
} from '@coracle/kv-state-machine'
import { RaftError } from '@coracle/raft-core'
import { fakeCluster, type FakeCluster } from './fake-cluster.ts'
import { text } from './harness.ts'

/** The interval at which the leader checks for expired leases. */
const LOOK_MS = 200
const ELECTION_MS = 1_000

async function led(ids: readonly string[] = ['a', 'b', 'c']): Promise<FakeCluster> {
  const cluster = fakeCluster(ids)
  await cluster.pass(LOOK_MS)
  return cluster
}

/** Grants a lease through the given member. */
async function grant(cluster: FakeCluster, id: number, ttl: number, by = 'a'): Promise<void> {
  await cluster.member(by).lease('LeaseGrant', { ID: id, TTL: ttl })
}

function exists(cluster: FakeCluster, id: number, at = 'a'): boolean {
  return cluster.member(at).stateMachine.lease(BigInt(id)) !== null
}

async function renew(cluster: FakeCluster, id: number, by = 'a'): Promise<number> {
  const answer = cluster.member(by).renew(id)
  await cluster.pass(20)
  return await answer
}

function countOf(cluster: FakeCluster, type: KvCommand['type']): number {
  return cluster.log.filter((command) => command.type === type).length
}

describe('lease expiry', () => {
  test('a lease expires when its TTL has passed, and not earlier', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 10)
    await cluster.pass(9_990)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(10 + LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
    expect(exists(cluster, 1, 'c')).toBe(false)
  })

  test('lease expiry deletes the attached keys', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 2)
    const { stateMachine } = cluster.member('a')
    const request = { key: text('k'), value: text('v'), lease: 1n }
    stateMachine.apply([{ index: 2, term: 1, data: encodeCommand({ type: 'put', request }) }])
    expect(stateMachine.keyCount).toBe(1)
    await cluster.pass(2_000 + LOOK_MS)
    expect(stateMachine.keyCount).toBe(0)
  })

  test('a keep-alive sent to any member extends the lease', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 10)
    for (const by of ['a', 'b', 'c']) {
      await cluster.pass(9_000)
      expect(await renew(cluster, 1, by)).toBe(10)
    }
    await cluster.pass(9_900)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(100 + LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
    expect(await renew(cluster, 1, 'b')).toBe(0)
  })

  test('leases do not expire while there is no leader', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 2)
    cluster.elect(null)
    await cluster.pass(60_000)
    expect(exists(cluster, 1)).toBe(true)
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
  })

  test('the minimum TTL is longer than the election timeout', async () => {
    await using cluster = await led()
    const granted = await cluster.member('b').lease('LeaseGrant', { ID: 0, TTL: -3 })
    expect(granted).toMatchObject({ TTL: 2 })
  })
})

describe('a leader change', () => {
  test('a new leader extends leases by one election timeout', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 60)
    await cluster.pass(40_000)
    cluster.elect('b')
    await cluster.pass(LOOK_MS)
    await cluster.pass(20_000 + ELECTION_MS - 2 * LOOK_MS)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(2 * LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
  })

  test('a new leader waits one election timeout before revoking an overdue lease', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    await grant(cluster, 2, 5)
    cluster.elect(null)
    await cluster.pass(30_000)
    cluster.elect('c')
    await cluster.pass(LOOK_MS)
    expect(await renew(cluster, 1, 'b')).toBe(5)
    await cluster.pass(ELECTION_MS + LOOK_MS)
    expect(exists(cluster, 1)).toBe(true)
    expect(exists(cluster, 2)).toBe(false)
  })

  test('a leader that recently restarted uses the checkpointed TTL of a lease', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 60)
    await cluster.pass(31_000)
    expect(countOf(cluster, 'lease-checkpoint')).toBe(1)
    await cluster.restart('b', 'a')
    cluster.elect('b')
    await cluster.pass(30_000)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(2 * ELECTION_MS)
    expect(exists(cluster, 1)).toBe(false)
  })

  test("a new leader shortens a lease's deadline when it applies a late TTL checkpoint", async () => {
    await using cluster = await led(['a', 'b'])
    await grant(cluster, 1, 60)
    await cluster.pass(10_000)
    await cluster.restart('b', 'a')
    cluster.elect('b')
    await cluster.pass(LOOK_MS)
    const checkpoints = [{ id: 1n, renewal: 1, remainingTtl: 20 }]
    const data = encodeCommand({ type: 'lease-checkpoint', request: { checkpoints } })
    for (const id of ['a', 'b'])
      cluster.member(id).stateMachine.apply([{ index: 9, term: 2, data }])
    await cluster.pass(19_000)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(1_000 + LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
  })

  test('a former leader stops revoking expired leases immediately', async () => {
    await using cluster = await led()
    for (let id = 1; id <= 500; id++) await grant(cluster, id, 2)
    cluster.hold()
    await cluster.pass(2_000 + LOOK_MS)
    await cluster.pass(2 * LOOK_MS)
    expect(cluster.mostInFlight).toBe(16)
    cluster.elect('b')
    await cluster.release()
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
  })
})

describe('a leader that was paused', () => {
  test('a leader confirms its leadership with a quorum before revoking leases', async () => {
    await using cluster = await led()
    const leader = cluster.member('a')
    await grant(cluster, 1, 5)
    leader.onRead = () => Promise.reject(new RaftError('UNAVAILABLE', 'nobody answers'))
    await cluster.freeze(60_000)
    await cluster.pass(10_000)
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
    leader.onRead = null
    await cluster.pass(LOOK_MS)
    expect(countOf(cluster, 'lease-revoke')).toBe(1)
  })

  test('a leader revokes no leases if it finds that it has been replaced', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    cluster.member('a').onRead = async () => {
      cluster.elect('b')
      await renewed
    }
    const renewed = Promise.resolve()
    await cluster.freeze(4_900)
    await cluster.pass(ELECTION_MS + LOOK_MS)
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
    expect(exists(cluster, 1)).toBe(true)
  })

  test('a leader extends leases by one election timeout after a process pause', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    await cluster.freeze(60_000)
    await cluster.pass(ELECTION_MS - LOOK_MS)
    expect(await renew(cluster, 1)).toBe(5)
    await cluster.pass(4_000)
    expect(exists(cluster, 1)).toBe(true)
  })

  test('waits for renewals that arrived during a block shorter than an election timeout', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    await cluster.pass(4_600)
    await cluster.freeze(3 * LOOK_MS)
    expect(await renew(cluster, 1)).toBe(5)
  })

  test('repeated pauses do not keep an abandoned lease alive', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    await grant(cluster, 2, 2)
    for (let pauses = 0; pauses < 6; pauses++) {
      await cluster.freeze(2_500)
      await cluster.pass(LOOK_MS)
      expect(await renew(cluster, 2)).toBe(2)
    }
    expect(exists(cluster, 1)).toBe(false)
  })

  test('expires leases even if every check is late', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    for (let blocks = 0; blocks < 11; blocks++) await cluster.freeze(3 * LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
  })

  test('a leader confirms its leadership again if it is paused while revoking leases', async () => {
    await using cluster = await led(['a'])
    for (let id = 1; id <= 100; id++) await grant(cluster, id, 5)
    cluster.hold()
    await cluster.pass(5_000 + LOOK_MS)
    cluster.member('a').onRead = () => Promise.reject(new RaftError('UNAVAILABLE', 'nobody'))
    cluster.jump(10_000)
    await cluster.release()
    await cluster.pass(10_000)
    expect(countOf(cluster, 'lease-revoke')).toBe(16)
  })

  test('a lease that is renewed just before its revocation stays alive', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    await grant(cluster, 2, 5)
    const { stateMachine } = cluster.member('a')
    cluster.member('a').onRead = async () => {
      const data = encodeCommand({ type: 'lease-renew', request: { ids: [1n] } })
      stateMachine.apply([{ index: 9, term: 2, data }])
    }
    await cluster.pass(5_000 + LOOK_MS)
    expect(exists(cluster, 1)).toBe(true)
    expect(exists(cluster, 2)).toBe(false)
    expect(countOf(cluster, 'lease-revoke')).toBe(1)
  })

  test('a stale leader cannot revoke a lease that has been renewed', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 5)
    const old = cluster.member('a')
    old.isStale = true
    cluster.hold()
    await cluster.pass(5_000 + LOOK_MS)
    // The old leader's revoke command is still pending, so the renewal is applied first.
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
    const { stateMachine } = old
    for (const id of ['a', 'b', 'c']) {
      const data = encodeCommand({ type: 'lease-renew', request: { ids: [1n] } })
      cluster.member(id).stateMachine.apply([{ index: 9, term: 2, data }])
    }
    await cluster.release()
    expect(countOf(cluster, 'lease-revoke')).toBe(1)
    expect(stateMachine.lease(1n)).toMatchObject({ renewal: 2 })
    await cluster.pass(4_000)
    expect(exists(cluster, 1)).toBe(true)
    await cluster.pass(1_000 + LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
  })
})

describe('leases in bulk', () => {
  test('lease expiry is limited to 1000 revocations per second', async () => {
    await using cluster = await led(['a'])
    for (let id = 1; id <= 2_500; id++) await grant(cluster, id, 5)
    await cluster.pass(4_990)
    expect(countOf(cluster, 'lease-revoke')).toBe(0)
    await cluster.pass(1_000)
    expect(countOf(cluster, 'lease-revoke')).toBeLessThanOrEqual(1_000)
    expect(countOf(cluster, 'lease-revoke')).toBeGreaterThan(700)
    await cluster.pass(2_000)
    expect(cluster.member('a').stateMachine.leases()).toEqual([])
    expect(cluster.mostInFlight).toBeLessThanOrEqual(16)
  })

  test('a failed revocation of an expired lease is retried', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 2)
    cluster.failWith(new RaftError('PROPOSAL_DROPPED', 'no room'))
    await cluster.pass(5_000)
    expect(exists(cluster, 1)).toBe(true)
    cluster.failWith(null)
    await cluster.pass(LOOK_MS)
    expect(exists(cluster, 1)).toBe(false)
  })

  test('concurrent keep-alives are batched into one log entry', async () => {
    await using cluster = await led()
    for (let id = 1; id <= 500; id++) await grant(cluster, id, 60)
    const answers = Array.from({ length: 500 }, (_, at) => cluster.member('b').renew(at + 1))
    await cluster.pass(20)
    expect(new Set(await Promise.all(answers))).toEqual(new Set([60]))
    expect(countOf(cluster, 'lease-renew')).toBe(1)
  })
})

describe('lease checkpoints', () => {
  test('a lease is checkpointed each time half of its remaining TTL has passed', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 60)
    const seen = (): number[] =>
      cluster.log.flatMap((command) =>
        command.type === 'lease-checkpoint'
          ? command.request.checkpoints.map(({ remainingTtl }) => remainingTtl)
          : [],
      )
    await cluster.pass(29_800)
    expect(seen()).toEqual([])
    await cluster.pass(30_000)
    expect(seen()).toEqual([30, 15, 8])
    expect(exists(cluster, 1)).toBe(true)
  })

  test('a lease with a long TTL is checkpointed every five minutes', async () => {
    await using cluster = await led(['a'])
    await grant(cluster, 1, 86_400)
    await cluster.freeze(0)
    for (let minute = 0; minute < 31; minute++) {
      // Advance in coarse steps to avoid running every expiry check.
      for (let at = 0; at < 60; at++) await cluster.freeze(1_000)
    }
    expect(countOf(cluster, 'lease-checkpoint')).toBe(6)
  })

  test('a lease that is renewed regularly is never checkpointed', async () => {
    await using cluster = await led(['a'])
    await grant(cluster, 1, 30)
    for (let at = 0; at < 10; at++) {
      await cluster.pass(10_000)
      await renew(cluster, 1)
    }
    expect(countOf(cluster, 'lease-checkpoint')).toBe(0)
  })

  test('checkpoints for many leases are batched into one log entry', async () => {
    await using cluster = await led(['a'])
    for (let id = 1; id <= 900; id++) await grant(cluster, id, 60)
    await cluster.pass(30_000 + LOOK_MS)
    expect(countOf(cluster, 'lease-checkpoint')).toBe(1)
  })
})

describe('the time to live', () => {
  test('every member reports the remaining TTL, rounded down to seconds', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 60)
    await cluster.pass(10_500)
    for (const id of ['a', 'b', 'c'])
      expect(await cluster.member(id).lease('LeaseTimeToLive', { ID: 1 })).toMatchObject({
        TTL: 49,
        grantedTTL: 60,
      })
  })

  test('the reported TTL stays between 0 and the granted TTL', async () => {
    await using cluster = await led()
    await grant(cluster, 1, 60)
    cluster.elect('b')
    await cluster.pass(LOOK_MS)
    const ask = () => cluster.member('b').lease('LeaseTimeToLive', { ID: 1 })
    expect(await ask()).toMatchObject({ TTL: 60 })
    cluster.failWith(new RaftError('PROPOSAL_DROPPED', 'no room'))
    await cluster.pass(62_000)
    expect(await ask()).toMatchObject({ TTL: 0 })
  })

  test("a follower catches up with the leader before reporting a lease's TTL", async () => {
    await using cluster = await led()
    cluster.member('b').onRead = () => grant(cluster, 1, 60)
    const answer = await cluster.member('b').lease('LeaseTimeToLive', { ID: 1 })
    expect(answer).toMatchObject({ grantedTTL: 60 })
  })
})

test("installing a snapshot keeps a lease's deadline unless the lease was renewed", async () => {
  await using cluster = await led(['a', 'b'])
  const { stateMachine } = cluster.member('b')
  await grant(cluster, 1, 60)
  await grant(cluster, 2, 60)
  await cluster.pass(20_000)
  const other = cluster.member('a').stateMachine
  const data = encodeCommand({ type: 'lease-renew', request: { ids: [2n] } })
  other.apply([{ index: 9, term: 2, data }])
  await stateMachine.restore(other.snapshot())
  const ask = (ID: number) => cluster.member('b').lease('LeaseTimeToLive', { ID })
  expect(await ask(1)).toMatchObject({ TTL: 40 })
  expect(await ask(2)).toMatchObject({ TTL: 60 })
})

test('a stopped server does not revoke leases', async () => {
  const cluster = await led()
  await grant(cluster, 1, 2)
  await cluster[Symbol.asyncDispose]()
  await cluster.pass(60_000)
  expect(exists(cluster, 1)).toBe(true)
})

test('a migrated lease does not expire until it is renewed or the migration finishes', async () => {
  await using cluster = await led(['a'])
  const { stateMachine } = cluster.member('a')
  const enter = (phase: MigrationTransition['phase']): void => {
    const entries = encodeMigrationCommand(
      { ...migrationOf(stateMachine), type: 'transition', phase },
      1_000,
    )
    stateMachine.apply(entries.map((data) => ({ index: 1, term: 1, data })))
  }
  const living = (): number[] => [1, 2, 3].filter((id) => exists(cluster, id))
  for (const id of [1, 2]) await grant(cluster, id, 5)
  enter('following')
  await cluster.pass(20_000)
  enter('switched')
  expect(await renew(cluster, 2)).toBe(5)
  await grant(cluster, 3, 5)
  await cluster.pass(20_000)
  expect(living()).toEqual([1])
  enter('finished')
  await cluster.pass(4_990)
  expect(living()).toEqual([1])
  await cluster.pass(10 + LOOK_MS)
  expect(living()).toEqual([])
})
