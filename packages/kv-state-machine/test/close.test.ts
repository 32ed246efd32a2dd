/** Starting a store without a network, and closing a store with pending calls. */
import { startNode } from '@coracle/raft-core'
import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { describe, expect, test } from 'vitest'
import { type KvStore, restoreKvStore, startKvStore } from '../src/index.ts'
import { RestartingCluster } from './restarting-cluster.ts'

const NO_EFFECT = { code: 'STOPPED', reason: 'no-effect' }

describe('a store without a transport', () => {
  test('keeps its data across a restart, and in a backup', async () => {
    const disk = memoryDisk()
    {
      await using storage = disk.open()
      await using kv = await startKvStore({ storage })
      await kv.put('key', 'value')
    }
    await using kv = await startKvStore({ storage: disk.open() })
    const copy = memoryDisk()
    {
      await using storage = copy.open()
      await restoreKvStore(storage, kv.backup(), { id: kv.node.id, address: '' })
    }
    await using restored = await startKvStore({ storage: copy.open() })
    expect([restored.node.id, (await restored.get('key'))?.text]).toEqual(['default', 'value'])
  })

  test.each([
    { id: 'a' },
    { cluster: undefined },
    { id: undefined, transport: undefined, unknown: 1 },
  ])('rejects %o', async (options) => {
    const starting = startKvStore({ storage: memoryStorage(), ...(options as object) })
    await expect(starting).rejects.toThrow(TypeError)
  })
})

describe('close()', () => {
  async function start(): Promise<RestartingCluster> {
    const cluster = await RestartingCluster.of('abc', { handOver: true })
    await cluster.at('a').put('login', 'ada', { ttl: 60 })
    return cluster
  }

  async function timeClose(cluster: RestartingCluster, id: string): Promise<number> {
    const startMs = cluster.now()
    await cluster.at(id).close()
    return cluster.now() - startMs
  }

  test.each(['a', 'b'])('on %s lets calls of several steps finish', async (id) => {
    const cluster = await start()
    const kv = cluster.at(id)
    const calls = Promise.all([kv.add('n', 1), kv.put('n', '5'), kv.get('login', { ttl: 600 })])
    expect(await timeClose(cluster, id)).toBeLessThan(200)
    expect((await calls)[2]?.version).toBe(2)
    expect((await cluster.at('c').get('n'))?.text).toBe('5')
  })

  test('lets more reads finish than one event-loop iteration serves', async () => {
    const kv = (await start()).at('b')
    const reads = Promise.all(Array.from({ length: 400 }, () => kv.range({ prefix: '' })))
    const gets = Promise.all(Array.from({ length: 400 }, () => kv.get('login')))
    await kv.close()
    expect([(await reads).at(-1)?.count, (await gets).at(-1)?.text]).toEqual([1, 'ada'])
  })

  test('rejects new calls without effect, while it waits and afterwards', async () => {
    const cluster = await start()
    const kv = cluster.at('b')
    const lease = await kv.leases.grant(60)
    const pending = kv.get('login', { ttl: 600 })
    const closing = kv.close()
    const newCalls = (): Promise<unknown>[] => [
      kv.put('new', ''),
      kv.add('new', 1),
      kv.txn({ success: [{ put: 'new', value: '' }] }),
      kv.delete('login'),
      kv.get('login'),
      kv.get('login', { ttl: 5 }),
      kv.range('login'),
      kv.compact(2),
      kv.lease(60),
      kv.leases.renew(lease),
      kv.leases.revoke(lease),
      kv.leases.get(lease),
    ]
    const rejected = Array.from({ length: 12 }, () => ({ reason: NO_EFFECT }))
    expect(await Promise.allSettled(newCalls())).toMatchObject(rejected)
    await Promise.all([pending, closing])
    expect(await Promise.allSettled(newCalls())).toMatchObject(rejected)
    expect((await cluster.at('a').range({ prefix: '' })).count).toBe(1)
  })

  test.each<[string, (kv: KvStore) => Promise<unknown>, number, number]>([
    ['a put', (kv) => kv.put('key', ''), 0, 1_050],
    ['a refresh', (kv) => kv.get('login', { ttl: 600 }), 0, 2_050],
    ['a refresh, and no leader', (kv) => kv.get('login', { ttl: 600 }), 3_000, 50],
  ])('on a partitioned member with %s is bounded', async (_, call, afterMs, limitMs) => {
    const cluster = await start()
    cluster.network.partition(['b'], ['a', 'c'])
    await cluster.sleep(afterMs)
    const outcome = call(cluster.at('b')).catch((error: unknown) => error)
    expect(await timeClose(cluster, 'b')).toBeLessThan(limitMs)
    expect(await outcome).toMatchObject({ code: 'STOPPED' })
  })

  test('does not wait by default with a custom environment', async () => {
    const cluster = await RestartingCluster.of('abc')
    const outcome = cluster.at('b').get('login', { ttl: 600 })
    outcome.catch(() => {})
    expect(await timeClose(cluster, 'b')).toBeLessThan(1)
    await expect(outcome).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('on a cluster member accepts calls until the member has retired', async () => {
    let finishRetiring!: () => void
    const retired = new Promise<void>((resolve) => (finishRetiring = resolve))
    const kv = await startKvStore({
      async cluster(parts) {
        const node = await startNode({ ...parts, storage: memoryStorage() })
        return { node, retire: () => retired, [Symbol.asyncDispose]: () => node.close() }
      },
    })
    const closing = kv.close()
    await kv.put('login', 'ada', { ttl: 60 })
    const refreshing = kv.get('login', { ttl: 600 })
    finishRetiring()
    await closing
    expect((await refreshing)?.version).toBe(2)
  })
})
