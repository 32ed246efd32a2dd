/** Tests the full client API against a single-member cluster of each server type. */
import { setTimeout } from 'node:timers/promises'
import {
  type Cluster,
  GRPC_PROXY,
  PRODUCTS,
  startProxy,
  type Target,
  TARGETS,
} from '@coracle/test-fixtures/targets'
import { concurrently, freePorts, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Code, etcdClient, type EtcdClient, type Pair, type WatchBatch } from '@coracle/etcd-client'

const keysOf = (pairs: readonly Pair[]): string[] => pairs.map(({ keyText }) => keyText)

async function take<Item>(items: AsyncIterable<Item>, count = Infinity): Promise<Item[]> {
  const taken: Item[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}

for (const target of [...TARGETS, GRPC_PROXY])
  describe.runIf(target.canRun)(`on ${target.name}`, () => {
    callTests(target)
  })

function callTests(target: Target): void {
  const isGrpcProxy = target === GRPC_PROXY
  let cluster: Cluster
  let etcd: EtcdClient
  beforeAll(async () => {
    cluster = await target.start(1)
  })
  beforeEach(() => {
    etcd = cluster.connect()
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  test('puts, gets and deletes keys, and returns previous values', async () => {
    const { revision } = await etcd.put('größe', '{"a":1}')
    expect((await etcd.put('größe', '', { previous: true })).previous?.json()).toEqual({ a: 1 })
    expect({ ...(await etcd.get('größe')) }).toMatchObject({
      keyText: 'größe',
      text: '',
      version: 2,
      createRevision: revision,
      lease: 0n,
    })
    expect(await etcd.delete('größe', { previous: true })).toMatchObject({
      deleted: 1,
      previous: [{ version: 2 }],
    })
    expect([await etcd.get('größe'), (await etcd.get('größe', { revision }))?.version]).toEqual([
      null,
      1,
    ])
  })

  test('does not share buffers with the caller', async () => {
    const [prefix, value] = [Buffer.from('bytes/'), Buffer.from('secret')]
    const put = etcd.put('bytes/1', value)
    value.fill(0)
    const { revision } = await put
    const { pairs } = await etcd.range({ prefix })
    const { kvs } = await etcd.raw.call('etcdserverpb.KV/Range', { key: Buffer.from('bytes/1') })
    const [event] = await take(etcd.watch({ prefix }, { startRevision: revision }), 1)
    for (const pair of [pairs[0], kvs[0], event?.pair]) pair!.value.fill(0)
    expect([String(prefix), (await etcd.get('bytes/1'))?.text]).toEqual(['bytes/', 'secret'])
  })

  test('sorts, filters and counts range results', async () => {
    const { revision } = await etcd.put('s/b', '3')
    await etcd.put('s/c', '1')
    await etcd.put('s/a', '2')
    const keys = { prefix: 's/' }
    expect(keysOf((await etcd.range(keys, { sortBy: 'value', limit: 2 })).pairs)).toEqual([
      's/c',
      's/a',
    ])
    expect(
      keysOf(
        (await etcd.range(keys, { order: 'descending', maxCreateRevision: revision + 1 })).pairs,
      ),
    ).toEqual(['s/c', 's/b'])
    expect(await etcd.range(keys, { countOnly: true })).toMatchObject({ count: 3, pairs: [] })
  })

  test('supports nested transactions and range comparisons', async () => {
    const txn = {
      compare: [{ key: { prefix: 't/' }, version: 0 }],
      success: [{ txn: { success: [{ put: 't/1', value: 'x' }] } }],
      failure: [{ get: 't/1', keysOnly: true }, { delete: 't/1' }],
    }
    expect(await etcd.txn(txn)).toMatchObject({
      succeeded: true,
      answers: [{ type: 'txn', answers: [{ type: 'put' }] }],
    })
    expect(await etcd.txn(txn)).toMatchObject({
      succeeded: false,
      results: [[{ text: '' }], []],
      answers: [{ count: 1 }, { deleted: 1 }],
    })
  })

  test('reads all pages at one revision', async () => {
    const keys = ['p/a', 'p/b', 'p/b\0', 'p/c', 'p/d']
    const { revision } = await etcd.txn({ success: keys.map((put) => ({ put, value: '' })) })
    const seen: string[] = []
    for await (const page of etcd.pages({ prefix: 'p/' }, { pageSize: 2 })) {
      expect(page).toMatchObject({ revision, count: 5 })
      seen.push(...keysOf(page.pairs))
      await etcd.delete({ prefix: 'p/' })
    }
    expect(seen).toEqual(keys)
  })

  test('reports compactRevision when watching a compacted revision', async () => {
    const { revision: startRevision } = await etcd.put('c', '1')
    const { revision } = await etcd.put('c', '2')
    await etcd.compact(revision)
    await expect(take(etcd.watch('c', { startRevision }))).rejects.toMatchObject({
      code: Code.OUT_OF_RANGE,
      compactRevision: revision,
    })
    await expect(take(etcd.watch({ from: 'b', to: 'a' }))).rejects.toMatchObject({
      code: Code.INVALID_ARGUMENT,
    })
  })

  test("completes calls when watches exceed a proxy's stream limit", async () => {
    const watches = Array.from({ length: 150 }, () =>
      etcd.watchBatches('many', { only: 'delete', previous: true })[Symbol.asyncIterator](),
    )
    await Promise.all(watches.map((watch) => watch.next()))
    await etcd.put('many', 'last')
    await etcd.delete('many')
    for (const watch of watches) {
      let batch: WatchBatch
      do batch = (await watch.next()).value
      while (batch.events.length === 0)
      expect(batch.events).toMatchObject([{ type: 'delete', previous: { text: 'last' } }])
    }
  })

  test('applies concurrent writes exactly once, even across GOAWAY', async () => {
    await concurrently(500, 50, () => etcd.put('counted', ''))
    expect((await etcd.get('counted'))?.version).toBe(500)
  })

  test('grants, renews, lists and revokes leases', async () => {
    const lease = await etcd.lease(600)
    await etcd.put('leased', '1', { lease })
    await etcd.put('leased', '2', { keepLease: true })
    expect(await etcd.leases.renew(lease)).toBe(600)
    expect(await etcd.leases.list()).toEqual([lease.id])
    expect(await etcd.leases.get(lease.id, { keys: true })).toMatchObject({
      ttl: 600,
      keys: [new TextEncoder().encode('leased')],
    })
    await lease.revoke()
    await lease.revoke()
    expect([await etcd.get('leased'), await etcd.leases.get(lease), lease.ended.aborted]).toEqual([
      null,
      null,
      true,
    ])
    await expect(etcd.leases.renew(lease)).rejects.toMatchObject({ code: Code.NOT_FOUND })
  })

  test('reports the status, takes a snapshot and changes members', async () => {
    const { memberId, leader, clusterId } = await etcd.status()
    // The gRPC proxy lists itself instead of the members, and does not support promotion.
    expect(await etcd.members.list()).toMatchObject(
      isGrpcProxy
        ? { members: [{ id: 0n }] }
        : { clusterId, members: [{ id: leader, name: 'infra1' }] },
    )
    await etcd.put('backup', 'is in the snapshot')
    await etcd.defragment()
    expect(Buffer.concat(await take(etcd.snapshot())).includes('is in the snapshot')).toBe(true)
    await etcd.moveLeader(memberId)
    const [first, second] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
    // etcd 3.4 acknowledges a membership change before its Raft node has marked it as applied, and
    // never answers another change that arrives in between (etcd-io/etcd#15528). A later write
    // completes only after that point.
    const settleMembership = (): Promise<unknown> => etcd.put('membership', 'changed')
    const { added } = await etcd.members.add([first!], { learner: true })
    await settleMembership()
    expect((await etcd.members.update(added.id, [second!])).members).toContainEqual(
      expect.objectContaining({ id: added.id, peerUrls: [second] }),
    )
    await settleMembership()
    await expect(etcd.members.promote(added.id)).rejects.toMatchObject({
      code: isGrpcProxy ? Code.UNKNOWN : Code.FAILED_PRECONDITION,
    })
    expect((await etcd.members.remove(added.id)).members).toHaveLength(1)
  })

  test('lists and disarms alarms, and opens raw streams', async () => {
    await etcd.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID: 7, alarm: 1 })
    const alarms = await etcd.alarms.list()
    await etcd.alarms.disarm(alarms[0]!)
    expect([alarms, await etcd.alarms.list()]).toEqual([[{ memberId: 7n, type: 'NOSPACE' }], []])
    using stream = await etcd.raw.open('etcdserverpb.Watch/Watch')
    stream.send({ create_request: { key: Buffer.from('raw') } })
    expect(await stream.next()).toMatchObject({ created: true })
    const next = stream.next()
    stream.close()
    expect(await next).toBeNull()
  })

  // Test 100 MB once per server implementation. For other targets, twice the reader's buffer limit
  // is enough.
  const megabytes = PRODUCTS.some(({ name }) => name === target.name) ? 100 : 24

  test(`applies backpressure to a ${megabytes} MB watch backlog of 1.5 MB values`, async () => {
    const [count, size] = [Math.ceil(megabytes / 1.5), 1_500_000]
    const startRevision = (await etcd.status()).revision + 1
    await concurrently(count, 8, (i) => etcd.put(`big/${i}`, Buffer.alloc(size, i)))
    const received = (): number => cluster.proxies[0]?.answeredBytes ?? 0
    const before = received()
    let seen = 0
    for await (const { pair } of etcd.watch({ prefix: 'big/' }, { startRevision })) {
      expect(pair.modRevision).toBe(startRevision + seen)
      expect(Buffer.alloc(size, Number(pair.keyText.slice(4))).equals(pair.value)).toBe(true)
      seen += 1
      if (seen === 1) {
        await concurrently(30, 1, () => etcd.status())
        expect(received() - before).toBeLessThan(8 * size)
      }
      if (seen === Math.floor(count * 0.9)) cluster.proxies[0]?.drop()
      if (seen === count) break
    }
    const { results } = await etcd.txn({
      success: [{ get: { prefix: 'big/' }, limit: 4 }, { delete: { prefix: 'big/' } }],
    })
    expect(results[0]?.map(({ value }) => value.length)).toEqual([size, size, size, size])
    await expect(etcd.put('big', Buffer.alloc(1_600_000))).rejects.toMatchObject({
      // The proxy returns the same error for oversized requests and oversized responses.
      outcome: isGrpcProxy ? expect.any(String) : 'not-applied',
    })
  })

  describe.each(target.name === 'in-process' ? [] : ['behind a proxy'])('%s', () => {
    test('retries reads but not writes after a lost response', async () => {
      await etcd.put('lost', 'first value')
      cluster.proxies[0]!.dropAnswerWith('first value')
      await expect(etcd.put('lost', 'second value', { previous: true })).rejects.toMatchObject({
        code: Code.UNAVAILABLE,
        outcome: 'unknown',
      })
      cluster.proxies[0]!.dropAnswerWith('second value')
      expect((await etcd.get('lost'))?.version).toBe(2)
    })

    test('resyncs a mirror after compaction and reports the changes', async () => {
      await etcd.txn({
        success: ['m/changed', 'm/gone', 'm/same'].map((put) => ({ put, value: 'old' })),
      })
      await using proxy = await startProxy(Number(cluster.proxies[0]!.address.split(':')[1]))
      await using distant = etcdClient({ endpoints: proxy.address })
      const changes: WatchBatch[] = []
      const mirror = await distant.mirror(
        { prefix: 'm/' },
        { pageSize: 2, onChange: (batch) => changes.push(batch) },
      )
      const heal = proxy.blackHole()
      proxy.drop()
      await etcd.delete('m/gone')
      const { revision } = await etcd.put('m/changed', 'new')
      await etcd.compact(revision)
      heal()
      await mirror.reached(revision)
      expect([...mirror.pairs.keys()]).toEqual(['m/changed', 'm/same'])
      expect(changes).toMatchObject([
        {
          revision,
          events: [
            { type: 'put', previous: { text: 'old' } },
            { type: 'delete', pair: { keyText: 'm/gone' } },
          ],
        },
      ])
    })
  })

  test('manages users and roles, and refreshes expired tokens', async () => {
    const [root, app] = [
      { name: 'root', password: 'r' },
      { name: 'app', password: 'a' },
    ]
    const refused = new Set<string>()
    const login = () => cluster.connect({ user: app, trace: ({ method }) => refused.add(method) })
    const [admin, writer, watcher] = [cluster.connect({ user: root }), login(), login()]
    for (const { name, password } of [root, app]) {
      await admin.users.add({ name, password: 'to be changed' })
      await admin.users.changePassword({ name, password })
      await admin.roles.add(name)
      await admin.users.grantRole({ user: name, role: name })
    }
    const permission = {
      keys: { prefix: new TextEncoder().encode('app/') },
      access: 'readwrite',
    } as const
    await admin.roles.grantPermission('app', permission)
    await admin.auth.enable()
    expect([await admin.roles.get('app'), await admin.users.get('app')]).toEqual([
      { permissions: [permission] },
      { roles: ['app'] },
    ])

    const denied = { code: Code.PERMISSION_DENIED, outcome: 'not-applied' }
    await expect(writer.put('other', '')).rejects.toMatchObject(denied)
    await expect(take(watcher.watch('other'))).rejects.toMatchObject(denied)
    await expect(etcd.get('app/1')).rejects.toThrow('user name is empty')
    await expect(
      cluster.connect({ user: { ...app, password: 'wrong' } }).get('app/1'),
    ).rejects.toThrow('authentication failed')

    refused.clear()
    await until('both tokens have expired', async () => {
      // Tokens expire one second after their last use, and etcd checks for expiry once per second.
      await setTimeout(target.name === 'etcd' ? 2_100 : 1_200)
      const { revision } = await writer.put('app/1', '')
      expect(await take(watcher.watch('app/1', { startRevision: revision }), 1)).toHaveLength(1)
      return refused.size >= 2 || null
    })

    await admin.roles.revokePermission('app', permission)
    await expect(writer.get('app/1')).rejects.toMatchObject(denied)
    await admin.users.revokeRole({ user: 'app', role: 'app' })
    await admin.users.delete('app')
    await admin.roles.delete('app')
    await admin.auth.disable()
    expect([await admin.users.list(), await etcd.roles.list()]).toEqual([['root'], ['root']])
  })
}
