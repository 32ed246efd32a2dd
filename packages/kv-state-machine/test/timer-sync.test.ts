/** The deadlines of keys with a `ttl` in restarts, outages and restores. */
import { RaftError } from '@coracle/raft-core'
import { virtualWorld } from '@coracle/test-clock'
import { memoryDisk } from '@coracle/storage-memory'
import { describe, expect, test, vi } from 'vitest'
import { decodeCommand, encodeCommand, restoreKvStore } from '../src/index.ts'
import {
  expiryOf,
  sharedLeaseId,
  syncRequestId,
  syncRequestOf,
} from '../src/lease/shared-lease-id.ts'
import { HOUR_MS, RestartingCluster } from './restarting-cluster.ts'

/** Each checkpoint rounds up to a second, and the deletion needs a check. */
const LATE_MS = 3_500

/** Writes a key through `id`, and returns its deadline by the true time. */
async function write(cluster: RestartingCluster, id: string, ttl = 60): Promise<number> {
  await cluster.at(id).put('key', '', { ttl })
  const { expiresAt } = (await cluster.at(id).get('key'))!
  await cluster.sleep(100)
  return expiresAt! - (cluster.clockErrorMs[id] ?? 0)
}

async function expectDeletion(cluster: RestartingCluster, dueAt: number): Promise<void> {
  const lateMs = (await cluster.deletionOf('a', 'key')) - dueAt
  expect(lateMs).toBeGreaterThanOrEqual(0)
  expect(lateMs).toBeLessThan(LATE_MS)
}

async function restart(cluster: RestartingCluster, ids: string, downMs = 8_000): Promise<void> {
  await cluster.stop(ids)
  await cluster.sleep(downMs)
  await cluster.start(ids)
  await cluster.at(ids.charAt(0)).get('key')
}

function requestsAt(cluster: RestartingCluster, id: string): unknown[] {
  return cluster
    .stateMachine(id)
    .leases()
    .flatMap((lease) => syncRequestOf(lease.id) ?? [])
}

test('the layout of the lease IDs is stable, because they are stored', () => {
  const time = 0x1a2b3c4d5e
  expect(BigInt.asUintN(64, sharedLeaseId(time - 0.5, 0x401n))).toBe(0xe17068acf1357801n)
  const request = { expiresAt: time, voter: 2, hasRestarted: true }
  expect(BigInt.asUintN(64, syncRequestId(request))).toBe(0xe18068acf1357802n)
  expect(BigInt.asUintN(64, syncRequestId({ ...request, hasRestarted: false }))).toBe(
    0xe18068acf1357a02n,
  )
  expect(expiryOf(sharedLeaseId(time, 1_023n))).toBe(time)
  for (const invalid of [NaN, 0, 2 ** 42]) {
    expect(BigInt.asUintN(64, sharedLeaseId(invalid, 5n))).toBe(0xe160000000000005n)
    expect(syncRequestOf(syncRequestId({ ...request, expiresAt: invalid }))?.voter).toBeNull()
  }
})

describe('a restarted member takes the remaining times from a running one', () => {
  test.each([
    ['correct clocks', {}, {}],
    ["the writer's clock behind", { a: -HOUR_MS }, {}],
    ["the writer's clock ahead", { a: HOUR_MS }, {}],
    ["the writer's clock corrected at its restart", { a: -HOUR_MS }, { a: 0 }],
    ['a clock that is ahead after its restart', {}, { c: HOUR_MS }],
  ])('in a rolling restart with %s', async (_, before, after) => {
    const cluster = await RestartingCluster.of('abc', {}, before)
    const dueAt = await write(cluster, 'a')
    Object.assign(cluster.clockErrorMs, after)
    for (const id of 'cba') {
      await restart(cluster, id)
      await cluster.lead(id)
    }
    expect(requestsAt(cluster, 'a')).toEqual([])
    await expectDeletion(cluster, dueAt)
  })

  test('for a key that was written while it was down', async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.stop('c')
    const dueAt = await write(cluster, 'a')
    await restart(cluster, 'c', 40_000)
    await cluster.lead('c')
    await expectDeletion(cluster, dueAt)
  })

  test('for a key that it receives in a snapshot', async () => {
    const cluster = await RestartingCluster.of('abc', { keepEntries: 0 })
    await cluster.stop('c')
    const dueAt = await write(cluster, 'a')
    await cluster.at('a').node.snapshot()
    await restart(cluster, 'c', 25_000)
    await cluster.lead('c')
    await expectDeletion(cluster, dueAt)
  })

  test("even if a majority restarts, and the writer's clock was behind", async () => {
    const cluster = await RestartingCluster.of('abc', {}, { c: -HOUR_MS })
    const dueAt = await write(cluster, 'c')
    // The running member responds later than the other two have sent their requests.
    await cluster.stop('ab')
    cluster.network.partition(['c'], ['a', 'b'])
    await cluster.start('ab')
    await cluster.at('a').node.read()
    await cluster.sleep(400)
    expect(requestsAt(cluster, 'a')).toHaveLength(2)
    cluster.network.heal()
    await expectDeletion(cluster, dueAt)
  })

  test.each([{}, { maxCommandBytes: 4_096 }])(
    'for more leases than one command has, with %o',
    async (options) => {
      const cluster = await RestartingCluster.of('abc', options)
      const grants = Array.from({ length: 1_100 }, (_, at) => {
        const request = { id: sharedLeaseId(cluster.now() + 900_000 + at, 0n), ttl: 900 }
        return cluster.at('a').node.propose(encodeCommand({ type: 'lease-grant', request }))
      })
      await Promise.all(grants)
      await restart(cluster, 'c', 5_000)
      const leases = cluster.stateMachine('c').leases()
      expect(leases.filter(({ remainingTtl }) => remainingTtl <= 896)).toHaveLength(1_100)
    },
  )

  test('and sends no request if the store has no expiring key', async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').leases.grant(600)
    const index = await cluster.at('a').node.read()
    await restart(cluster, 'c', 100)
    await cluster.sleep(2_000)
    expect(await cluster.at('a').node.read()).toBe(index)
  })
})

describe('a member that applies a grant late', () => {
  /** Writes the key through a, while c is partitioned. */
  async function missWrite(cluster: RestartingCluster, ttl: number): Promise<number> {
    cluster.network.partition(['c'], ['a', 'b'])
    return await write(cluster, 'a', ttl)
  }

  test('does not delay the first read of a new sole member', async () => {
    const cluster = await RestartingCluster.of('a')
    const written = cluster.at('a').put('key', '', { ttl: 60 })
    cluster.clockErrorMs['a'] = 4_000
    await written
    const startedAt = cluster.now()
    expect(await cluster.at('a').get('key')).not.toBeNull()
    expect(cluster.now() - startedAt).toBeLessThan(500)
  })

  test('corrects its timers each time', async () => {
    const cluster = await RestartingCluster.of('abc')
    for (let round = 0; round < 2; round++) {
      const dueAt = await missWrite(cluster, 20)
      await cluster.sleep(12_000)
      cluster.network.heal()
      await cluster.sleep(2_000)
      await cluster.lead('c')
      await expectDeletion(cluster, dueAt)
      await cluster.lead('a')
    }
  })

  test('does not revive that key after an outage, and keeps those that it has timed itself', async () => {
    const cluster = await RestartingCluster.of('abc', {}, { c: -HOUR_MS })
    await cluster.at('c').put('timed', '', { ttl: 600 })
    await cluster.sleep(2_000)
    await missWrite(cluster, 20)
    await cluster.stop('ab')
    await cluster.sleep(40_000)
    // The clock is corrected, so that c can notice its lag.
    cluster.clockErrorMs['c'] = 0
    cluster.network.heal()
    await cluster.start('ab')
    expect(await cluster.at('a').get('key')).toBeNull()
    await cluster.sleep(5_000)
    expect(await cluster.at('a').get('timed')).not.toBeNull()
  })

  test.each([HOUR_MS, -HOUR_MS])(
    'is not assumed repeatedly with a clock error of %d ms',
    async (errorMs) => {
      const cluster = await RestartingCluster.of('abc', {}, { c: errorMs })
      const requests = new Set<bigint>()
      cluster.stateMachine('a').followLeases({
        renewed: ({ id }) => void (syncRequestOf(id) && requests.add(id)),
        checkpointed() {},
        ended() {},
        restored() {},
      })
      const dueAt = await write(cluster, 'c', 20)
      for (let round = 0; round < 8; round++) {
        for (const id of 'abc') await cluster.at(id).put(id, '', { ttl: 5 })
        await cluster.sleep(2_000)
      }
      expect(requests.size).toBe(errorMs > 0 ? 1 : 2)
      await expectDeletion(cluster, dueAt)
    },
  )

  test('is not assumed by a majority, if a writer whose clock is behind does not respond', async () => {
    const cluster = await RestartingCluster.of('abc', {}, { c: -HOUR_MS })
    await cluster.at('c').put('key', '', { ttl: 600 })
    await cluster.stop('c')
    await cluster.sleep(500)
    cluster.clockErrorMs['c'] = 0
    await cluster.start('c')
    for (const id of 'ab') await restart(cluster, id, 500)
    await cluster.sleep(5_000)
    expect(await cluster.at('a').get('key')).not.toBeNull()
  })

  test('responds if it is one of two voters', async () => {
    const cluster = await RestartingCluster.of('ab', { checkQuorum: false })
    const dueAt = await write(cluster, 'a', 30)
    await cluster.stop('b')
    const writing = cluster
      .at('a')
      .put('pending', '', { ttl: 600 })
      .catch(() => {})
    await restart(cluster, 'b', 10_000)
    await writing
    expect(await cluster.at('a').get('pending')).not.toBeNull()
    await cluster.sleep(1_000)
    expect(requestsAt(cluster, 'a')).toEqual([])
    await cluster.lead('b')
    await expectDeletion(cluster, dueAt)
  })

  test('shares its other timers with a bare majority', async () => {
    const cluster = await RestartingCluster.of('abc')
    const dueAt = await write(cluster, 'a', 30)
    cluster.network.partition(['a'], ['b', 'c'])
    await cluster.sleep(3_000)
    await cluster.at('b').put('missed', '', { ttl: 600 })
    await cluster.stop('bc')
    await cluster.sleep(10_000)
    cluster.network.heal()
    await cluster.start('b')
    await cluster.lead('b')
    await expectDeletion(cluster, dueAt)
  })
})

describe('while a member with a wrong clock keeps writing', () => {
  /** Each put needs another lease. Returns a function that stops the puts. */
  function keepWriting(cluster: RestartingCluster, id: string): () => Promise<void> {
    const stop = new AbortController()
    const puts: Promise<unknown>[] = []
    const writing = (async () => {
      for (let count = 0; !stop.signal.aborted; count++) {
        puts.push(cluster.at(id).put('other', '', { ttl: 1 + ((count * 7) % 39) }))
        await cluster.sleep(40)
      }
      await Promise.all(puts)
    })()
    return () => {
      stop.abort()
      return writing
    }
  }

  test('a restarted member on a slow link sends its request', async () => {
    const cluster = await RestartingCluster.of('abc', {}, { c: 10_000 })
    await write(cluster, 'a', 3_600)
    cluster.network.delay(50)
    const stop = keepWriting(cluster, 'a')
    await cluster.sleep(3_000)
    await cluster.stop('c')
    await cluster.start('c')
    const startedAt = cluster.now()
    expect(await cluster.at('c').get('key')).not.toBeNull()
    expect(cluster.now() - startedAt).toBeLessThan(2_500)
    await stop()
  })

  test('the only running member responds to that writer after its restart', async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('old', '', { ttl: 86_400 })
    await cluster.sleep(10_000)
    await cluster.stop('bc')
    cluster.clockErrorMs['b'] = -24 * HOUR_MS
    await cluster.start('b')
    await cluster.at('b').put('key', '', { ttl: 3_600 })
    await cluster.sleep(10_000)
    expect(requestsAt(cluster, 'a')).toEqual([])
    cluster.clockErrorMs['b'] = 0
    await cluster.sleep(310_000)
    await cluster.start('c')
    await cluster.sleep(5_000)
    expect(await cluster.at('a').get('key')).not.toBeNull()
  })
})

describe('without a response', () => {
  /** Only a and b return, and b has no expiring key, so its clock does not count. */
  async function bareMajority(): Promise<RestartingCluster> {
    const cluster = await RestartingCluster.of('abc')
    await cluster.stop('b')
    await write(cluster, 'a', 900)
    await cluster.outage(HOUR_MS)
    await cluster.start('ab')
    return cluster
  }

  test('calls fail without effect while a key seems expired', async () => {
    const cluster = await bareMajority()
    const kv = cluster.at('a')
    await expect(kv.get('key')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    await expect(kv.txn({ compare: [{ key: 'key', value: '' }] })).rejects.toMatchObject({
      code: 'PROPOSAL_DROPPED',
    })
    await cluster.start('c')
    expect(await kv.get('key')).toBeNull()
  })

  test('a member warns, serves calls after a minute, and repeats an expired request', async () => {
    const cluster = await bareMajority()
    await cluster.sleep(65_000)
    expect(cluster.warnings.filter((code) => code === 'LATE_EXPIRY')).toHaveLength(2)
    expect(await cluster.at('a').get('key')).not.toBeNull()
    await cluster.sleep(250_000)
    await cluster.start('c')
    await cluster.sleep(5_000)
    expect(await cluster.at('a').get('key')).toBeNull()
  })

  test('calls wait only briefly if a member of 2.1 has granted a lease', async () => {
    const cluster = await bareMajority()
    const request = { id: sharedLeaseId(NaN, 1n), ttl: 900 }
    await cluster.at('a').node.propose(encodeCommand({ type: 'lease-grant', request }))
    expect(await cluster.at('a').get('key')).not.toBeNull()
  })
})

test("a client's lease with the ID of a sync request is not revoked", async () => {
  const cluster = await RestartingCluster.of('abc')
  const id = syncRequestId({ expiresAt: 1, voter: 0, hasRestarted: true })
  await cluster
    .at('a')
    .node.propose(encodeCommand({ type: 'lease-grant', request: { id, ttl: 60 } }))
  await cluster.sleep(2_000)
  expect(cluster.stateMachine('a').lease(id)).not.toBeNull()
})

test.each([
  [[HOUR_MS, 0], 0],
  [[-HOUR_MS, 0], 0],
  [[-HOUR_MS, -HOUR_MS / 2], HOUR_MS / 2],
])('after the clock errors %o, expiresAt is %d ms late', async (errors, lateMs) => {
  const cluster = await RestartingCluster.of('a')
  for (const errorMs of errors) {
    cluster.clockErrorMs['a'] = errorMs
    await cluster.at('a').put('key', '', { ttl: 10 })
  }
  const { expiresAt } = (await cluster.at('a').get('key'))!
  expect(expiresAt! - cluster.now() - 11_000).toBeCloseTo(lateMs, -3)
})

describe('after an outage of all members, the wall clocks count', () => {
  test.each([
    ['a', 'a', {}],
    ['ab', 'ab', {}],
    ['abc', 'abc', {}],
    ['abc', 'ab', {}],
    ['abc', 'abc', { b: HOUR_MS }],
    ['abc', 'abc', { b: -HOUR_MS }],
    ['abc', 'ab', { b: HOUR_MS }],
    ['abcd', 'abcd', { a: HOUR_MS, b: HOUR_MS }],
    ['abcde', 'abcde', { a: HOUR_MS, b: HOUR_MS }],
  ])('of %s, %s return with the clock errors %o', async (ids, returning, errors) => {
    const cluster = await RestartingCluster.of(ids)
    const dueAt = await write(cluster, 'a')
    await cluster.outage(40_000)
    Object.assign(cluster.clockErrorMs, errors)
    await cluster.start(returning)
    await expectDeletion(cluster, dueAt)
  })

  test('a clock that was set back while its member ran does not shorten a key', async () => {
    const cluster = await RestartingCluster.of('abc')
    cluster.clockErrorMs['a'] = -HOUR_MS
    const dueAt = cluster.now() + 62_000
    await cluster.at('a').put('key', '', { ttl: 60 })
    await cluster.outage(40_000)
    await cluster.start('abc')
    await expectDeletion(cluster, dueAt)
  })

  test('the requests from before a second outage do not count', async () => {
    const cluster = await RestartingCluster.of('abc')
    await write(cluster, 'a')
    await cluster.outage(0)
    await cluster.start('ab')
    while (requestsAt(cluster, 'a').length + requestsAt(cluster, 'b').length < 4)
      await cluster.sleep(50)
    await cluster.outage(HOUR_MS)
    await cluster.start('ac')
    // Only a's request is new, and b's old one would complete a majority.
    const stopDropping = cluster.network.intercept((message) =>
      message.from === 'c' && message.type === 'propose' ? null : message,
    )
    await cluster.lead('a')
    await cluster.sleep(1_500)
    stopDropping()
    await cluster.sleep(3_000)
    expect(await cluster.at('a').get('key')).toBeNull()
  })

  test('an old backup has no expired key', async () => {
    const cluster = await RestartingCluster.of('a')
    await write(cluster, 'a')
    await cluster.at('a').put('later', '', { ttl: 7_200 })
    const chunks = []
    for await (const chunk of cluster.at('a').backup()) chunks.push(Buffer.from(chunk))
    await cluster.outage(HOUR_MS)
    const disk = memoryDisk()
    cluster.disks.set('a', disk)
    const environment = { ...virtualWorld().environment, timeOfDay: () => cluster.now() }
    const storage = disk.open()
    await restoreKvStore(storage, Buffer.concat(chunks), { id: 'a', address: 'a', environment })
    await storage.close()
    await cluster.start('a')
    const { pairs } = await cluster.at('a').range({ prefix: '' })
    expect(pairs.map(({ keyText }) => keyText)).toEqual(['later'])
  })
})

describe('no call sees a key that expired during an outage', () => {
  async function firstCalls(cluster: RestartingCluster, id: string): Promise<unknown[]> {
    const kv = cluster.at(id)
    const calls = [
      kv.get('key'),
      kv.get('key', { ttl: 60 }),
      kv.range({ prefix: 'key' }).then(({ count }) => count),
      kv.txn({ compare: [{ key: 'key', value: '' }] }).then(({ succeeded }) => succeeded),
      kv.add(`counters/${id}`, 1).then(({ value }) => value),
    ]
    return await Promise.all(calls)
  }
  const NOT_SEEN = [null, null, 0, false, 1]

  async function prepare(ids: string, options = {}): Promise<RestartingCluster> {
    const cluster = await RestartingCluster.of(ids, options)
    for (const id of ids) await cluster.at('a').add(`counters/${id}`, 1, { ttl: 20 })
    await write(cluster, 'a', 20)
    return cluster
  }

  test.each(['a', 'abc'])('on the restarted members %s', async (ids) => {
    const cluster = await prepare(ids)
    await cluster.outage(HOUR_MS)
    await cluster.start(ids)
    for (const seen of await Promise.all(Array.from(ids, (id) => firstCalls(cluster, id))))
      expect(seen).toEqual(NOT_SEEN)
  })

  test('a deletion does not count it', async () => {
    const cluster = await prepare('abc')
    await cluster.outage(HOUR_MS)
    await cluster.start('abc')
    expect(await cluster.at('a').delete('key')).toMatchObject({ deleted: 0 })
  })

  test('on a member that kept running without a quorum', async () => {
    const cluster = await prepare('abc')
    await cluster.stop('bc')
    await cluster.sleep(40_000)
    const calls = firstCalls(cluster, 'a')
    await cluster.start('b')
    expect(await calls).toEqual(NOT_SEEN)
  })

  test('a put stays behind a waiting addition, and a stale read does not wait', async () => {
    const cluster = await prepare('abc')
    await cluster.outage(HOUR_MS)
    await cluster.start('a')
    const kv = cluster.at('a')
    const writes = Promise.all([kv.add('n', 1), kv.put('n', '10')])
    expect(await kv.get('key', { consistency: { maxLagMs: Infinity } })).not.toBeNull()
    await cluster.start('bc')
    await writes
    expect((await kv.get('n'))?.text).toBe('10')
  })

  test('a waiting write fails without effect at its timeout, or at an abort', async () => {
    const cluster = await prepare('abc')
    await cluster.outage(HOUR_MS)
    await cluster.start('a')
    const kv = cluster.at('a')
    const abort = new AbortController()
    const aborted = kv.add('n', 1, { signal: abort.signal })
    abort.abort(new SyntaxError())
    await expect(aborted).rejects.toThrow(SyntaxError)
    await expect(kv.add('n', 1)).rejects.toMatchObject({
      code: 'PROPOSAL_DROPPED',
      message: expect.stringContaining('there is no leader'),
    })
    await cluster.start('bc')
    expect((await kv.add('n', 1)).value).toBe(1)
  })

  test('a waiting read fails if its node stops first', async () => {
    const cluster = await prepare('abc')
    await cluster.outage(HOUR_MS)
    await cluster.start('ab')
    const kv = cluster.at('a')
    await kv.node.read()
    const reading = kv.get('key').catch((error: unknown) => error)
    await cluster.sleep(100)
    await kv.node.close()
    expect(await reading).toMatchObject({ code: 'STOPPED' })
  })

  test.each([
    [3, false],
    [Infinity, true],
  ])('if %d revocations are dropped, the member gives up and warns: %s', async (drops, givesUp) => {
    const cluster = await RestartingCluster.of('a')
    await write(cluster, 'a', 20)
    await cluster.outage(HOUR_MS)
    await cluster.start('a')
    const kv = cluster.at('a')
    const { propose } = kv.node
    let dropped = 0
    vi.spyOn(kv.node, 'propose').mockImplementation((data, options) => {
      const { type, request } = decodeCommand(data)
      const isForKey = type === 'lease-revoke' && expiryOf(request.id) !== undefined
      return isForKey && dropped++ < drops
        ? Promise.reject(new RaftError('PROPOSAL_DROPPED', 'overloaded'))
        : propose(data, options)
    })
    const pair = await kv.get('key').catch(() => kv.get('key'))
    expect([pair !== null, cluster.warnings.includes('LATE_EXPIRY')]).toEqual([givesUp, givesUp])
  })

  test('an error that is not transient is reported, and retried slowly', async () => {
    const cluster = await prepare('abc')
    const error = new RaftError('PROPOSAL_TOO_LARGE', 'too large')
    const propose = vi.spyOn(cluster.at('a').node, 'propose').mockRejectedValue(error)
    await cluster.stop('c')
    await cluster.start('c')
    await cluster.sleep(5_000)
    expect(cluster.warnings).toContain('LATE_EXPIRY')
    expect(propose.mock.calls.length).toBeLessThan(5)
  })

  test('reads are served if the member cannot write', async () => {
    const cluster = await prepare('abc')
    await cluster.stop('c')
    // The request is never committed, as under a leader that cannot write.
    cluster.network.intercept((message) => (message.type === 'propose' ? null : message))
    await cluster.start('c')
    expect(await cluster.at('c').get('key')).not.toBeNull()
  })

  test("a store without expiring keys does not delay a follower's first transaction", async () => {
    const cluster = await RestartingCluster.of('abc')
    await cluster.at('a').put('key', '')
    await restart(cluster, 'b', 100)
    await cluster.sleep(10_000)
    const sent: string[] = []
    cluster.network.intercept((message) => (sent.push(message.type), message))
    await cluster.at('b').add('n', 1)
    expect(sent).toContain('propose')
    expect(sent).not.toContain('read-index')
  })
})

test('leader changes do not extend a key', async () => {
  const cluster = await RestartingCluster.of('abc')
  const dueAt = await write(cluster, 'a', 20)
  for (const id of 'bcabcabcabca') {
    await cluster.lead(id)
    await cluster.sleep(500)
  }
  expect((await cluster.deletionOf('a', 'key')) - dueAt).toBeLessThan(600)
})
