/** Tests migration between two in-process servers, injecting a failure at each step. */
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import type { RangeResponse } from '@coracle/etcd-protocol/wire'
import { until } from '@coracle/tooling-test-support'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { say } from '../../../src/tools/migrate/operator/say.ts'
import type { Access } from '../../../src/tools/migrate/operator/access.ts'
import { type Cluster, connect } from '../../../src/tools/migrate/live/cluster.ts'
import { compareKeys } from '../../../src/tools/migrate/live/compare.ts'
import { connectTarget } from '../../../src/tools/migrate/live/connect-target.ts'
import { abort, finish, release } from '../../../src/tools/migrate/live/completion.ts'
import { migrateLive } from '../../../src/tools/migrate/live/live-migration.ts'
import { fetchMigrationStatus, follow } from '../../../src/tools/migrate/live/migration-status.ts'
import type { Clusters, Target } from '../../../src/tools/migrate/live/target.ts'
import { contentOf, putMany } from './data.ts'

vi.mock('../../../src/tools/migrate/operator/say.ts')

const { signal } = new AbortController()
let old: EmbeddedServer
let next: EmbeddedServer
let clusters: Clusters

beforeEach(async () => {
  const start = (): Promise<EmbeddedServer> =>
    startServer({ listen: ['127.0.0.1:0'], limits: { maxRequestBytes: 50_000 } })
  ;[old, next] = await Promise.all([start(), start()])
  clusters = { source: await connect(accessOf(old)), target: await connectTarget(accessOf(next)) }
  onTestFinished(async () => {
    for (const each of [clusters.source, clusters.target, old, next])
      await each[Symbol.asyncDispose]()
  })
  await old.client.put('key', 'value')
})

function accessOf({ addresses }: EmbeddedServer): Access {
  return { endpoints: addresses, tls: undefined, user: undefined }
}

function move(changes: Partial<Target> = {}): Promise<void> {
  return migrateLive(
    { ...clusters, target: { ...clusters.target, ...changes } },
    { mode: 'switch', signal },
  )
}

/** Intercepts the request that makes the target writable. */
function atSwitch(intercept: (send: () => Promise<unknown>) => Promise<unknown>): Partial<Target> {
  return {
    async enter(phase, from) {
      const send = () => clusters.target.enter(phase, from)
      if (phase !== 'switched') return send()
      await intercept(send)
      throw new Error('no response')
    },
  }
}

/** Records subsequent RPCs to a cluster and their responses. */
function callsAt({ client: { raw } }: Cluster): readonly { path: string; response: object }[] {
  const calls: { path: string; response: object }[] = []
  const call = raw.call.bind(raw)
  raw.call = async (path, request, options) => {
    const response = await call(path, request, options)
    calls.push({ path, response })
    return response
  }
  return calls
}

/**
 * Returns the servers that accept writes. Probes by deleting a nonexistent key, which does not
 * change the revision.
 */
async function writable(): Promise<string[]> {
  const outcomes = await Promise.allSettled(
    [old, next].map(({ client }) => client.delete('absent')),
  )
  return ['old', 'new'].filter((_, at) => outcomes[at]!.status === 'fulfilled')
}

test('replicates a revision that exceeds the request size limit', async () => {
  await putMany(old.client, 8_000, (i) => ({ put: `many/${i}`.padEnd(300, 'x') }))
  await old.client.delete({ prefix: 'many/' })
  await move()
  expect(await contentOf(next.client)).toEqual(await contentOf(old.client))
})

test('replicates compactions and lease removals before cutover', async () => {
  const lease = await old.client.leases.grant(600)
  const { revision } = await old.client.put('lock', '', { lease })
  const end = new AbortController()
  const following = migrateLive(clusters, { mode: 'follow', signal: end.signal })
  await until('the lock is copied', () => next.client.get('lock'))
  await old.client.leases.revoke(lease)
  await old.client.compact(revision)
  await until(
    'the lease is removed',
    async () => (await next.client.leases.list()).length === 0 || null,
  )
  await until('the history is compacted', () =>
    next.client.get('key', { revision: revision - 1 }).then(() => null, String),
  )
  expect(await next.client.get('lock', { revision })).not.toBeNull()
  end.abort(new Error('enough'))
  await expect(following).rejects.toThrow('enough')
  expect(await writable()).toEqual(['old'])
})

test('copies a lease that was granted just before cutover and has no attached keys', async () => {
  await move({
    async enter(phase, from) {
      if (phase === 'following') await old.client.leases.grant(600)
      return clusters.target.enter(phase, from)
    },
  })
  expect(await contentOf(next.client)).toEqual(await contentOf(old.client))
})

test('rerunning the migration does not recreate a lease removed on the target', async () => {
  const lease = await old.client.leases.grant(600)
  await old.client.put('lock', '', { lease })
  await move()
  await next.client.leases.revoke(lease)
  const own = await next.client.leases.grant(600)
  await move()
  expect(await next.client.leases.list()).toEqual([own.id])
})

describe('impact on client latency', () => {
  test('compares the clusters in small pages instead of using HashKV', async () => {
    for (const { client } of [old, next]) {
      if (client === next.client) await client.put('key', 'value')
      await putMany(client, 600, (i) => ({ put: `a small/${i}` }))
      for (let i = 0; i < 250; i++) await client.put(`b large/${i}`, Buffer.alloc(40_000))
    }
    const calls = callsAt(clusters.source)
    await compareKeys(clusters, signal)
    expect(calls.map(({ path }) => path)).not.toContain('etcdserverpb.Maintenance/HashKV')
    const pages = calls.map(({ response }) => (response as Partial<RangeResponse>).kvs ?? [])
    expect(pages.flat()).toHaveLength(851)
    const sizes = pages.map((kvs) => kvs.reduce((sum, { value }) => sum + value.length, 0))
    expect(Math.max(...sizes)).toBeLessThan(5 << 20)
  })

  test('prints the new endpoints before the final lease sync', async () => {
    const lists = [clusters.source, clusters.target].map(({ client }) =>
      vi.spyOn(client.leases, 'list'),
    )
    await move(
      atSwitch((send) => {
        vi.clearAllMocks()
        return send()
      }),
    )
    const [[listedAt], atTarget] = lists.map(({ mock }) => mock.invocationCallOrder) as [
      [number],
      number[],
    ]
    expect(atTarget).toEqual([])
    const { calls, invocationCallOrder } = vi.mocked(say).mock
    expect(calls[0]).toEqual([expect.stringContaining('Clients use these endpoints')])
    expect(invocationCallOrder[0]).toBeLessThan(listedAt)
  })

  test('splits a bulk lease renewal across several Raft log entries', async () => {
    await move()
    const granted = Array.from({ length: 3_000 }, (_, i) => ({ id: BigInt(i + 1), ttl: 600 }))
    await clusters.target.apply({ granted }, signal)
    const { raftIndex } = await next.client.status()
    await finish(clusters.target, null)
    expect((await next.client.status()).raftIndex - raftIndex).toBeGreaterThan(3)
    expect(await clusters.target.state()).toMatchObject({ phase: 'finished' })
  })
})

describe('cutover', () => {
  test('succeeds if the cutover request is applied but its response is lost', async () => {
    await move(atSwitch((send) => send()))
    expect(await writable()).toEqual(['new'])
  })

  test('rejects a delayed cutover request after a rollback', async () => {
    let late!: () => Promise<unknown>
    await expect(move(atSwitch((send) => Promise.resolve((late = send))))).rejects.toThrow(
      'clients continue at the old',
    )
    await expect(late()).rejects.toThrow('another phase')
    expect(await writable()).toEqual(['old'])
  })

  test('rolls back if making the source read-only times out', async () => {
    const { raw } = clusters.source.client
    const call = raw.call.bind(raw)
    raw.call = async (path, request, options) => {
      const response = await call(path, request, options)
      if (path.endsWith('/Alarm')) throw new Error('no response')
      return response
    }
    await expect(move()).rejects.toThrow(/clients continue at the old.* had no response.*--abort/)
    expect(await writable()).toEqual(['old'])
  })

  test.each([
    ['completed', () => move(), 'new'],
    ['aborted', () => abort(clusters), 'old'],
  ])('can be %s after an interruption', async (_, command, side) => {
    await expect(move(atSwitch(() => clusters.target.client.close()))).rejects.toThrow('--abort')
    expect(await writable()).toEqual([])
    clusters = { ...clusters, target: await connectTarget(accessOf(next)) }
    await command()
    expect(await writable()).toEqual([side])
  })

  test('can be aborted until a client writes to the new cluster', async () => {
    await move()
    await abort(clusters)
    expect(await writable()).toEqual(['old'])
    await move()
    await next.client.put('key', 'new')
    await expect(abort(clusters)).rejects.toThrow('1 writes that the old one lacks')
    expect(await writable()).toEqual(['new'])
  })

  test("reports split brain if the source cluster's alarm was disarmed manually", async () => {
    await move()
    for (const alarm of await old.client.alarms.list()) await old.client.alarms.disarm(alarm)
    await expect(move()).rejects.toThrow('both clusters accept writes')
  })

  test('can be forced if the source cluster is down', async () => {
    await follow(clusters, await clusters.target.state())
    await expect(finish(clusters.target, null)).rejects.toThrow('has not switched')
    await expect(release(clusters.target, accessOf(next))).rejects.toThrow('is still running at')
    expect(await writable()).toEqual(['old'])
    await old[Symbol.asyncDispose]()
    await release(clusters.target, accessOf(next))
    await next.client.put('key', 'new')
  })
})

describe('migration preflight checks', () => {
  test('reject a target with different data', async () => {
    await next.client.put('key', 'other')
    await expect(move()).rejects.toThrow("'key' has a different value")
    await next.client.put('key', 'more')
    await expect(move()).rejects.toThrow('another client has written')
    expect(await writable()).toEqual(['old', 'new'])
  })

  test('reject swapped or identical clusters', async () => {
    await using target = await connectTarget(accessOf(old))
    await expect(fetchMigrationStatus({ ...clusters, target })).rejects.toThrow('the same cluster')
    await follow(clusters, await clusters.target.state())
    await expect(fetchMigrationStatus({ source: clusters.target, target })).rejects.toThrow(
      'swapped',
    )
    await move()
    await expect(fetchMigrationStatus({ source: clusters.target, target })).rejects.toThrow(
      'swapped',
    )
  })
})

test('a failed data comparison warns that clients may already be using the target cluster', async () => {
  await move()
  await next.client.compact((await next.client.put('key', 'new')).revision)
  await expect(compareKeys(clusters, signal)).rejects.toThrow('Unless clients have moved')
})

test('the data comparison reports the first mismatched key', async () => {
  await next.client.put('key', 'another history')
  for (const { client } of [old, next]) {
    await client.delete('key')
    await putMany(client, 300, (i) => ({ put: `many/${1_000 + i}` }))
  }
  await old.client.compact(6)
  expect(await compareKeys(clusters, signal)).toBe(6)
  await old.client.delete('many/1250')
  await next.client.delete('many/1200')
  await expect(compareKeys(clusters, signal)).rejects.toThrow("'many/1200' is only in the old")
  await expect(
    compareKeys({ source: clusters.target, target: clusters.source }, signal),
  ).rejects.toThrow("'many/1200' is only in the new")
})
