/** Behaviour specific to `etcd grpc-proxy`. The main API suite also runs through the proxy. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { coordination } from '@coracle/coordination'
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import { type GrpcProxy, startGrpcProxy } from '@coracle/test-fixtures/targets'
import { isInstalled } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Code, etcdClient, type EtcdClient } from '@coracle/etcd-client'

describe.runIf(isInstalled('etcd'))('behind etcd grpc-proxy', () => {
  let directory: string
  let server: EmbeddedServer
  let proxy: GrpcProxy
  let etcd: EtcdClient
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    server = await startServer({ listen: ['127.0.0.1:0'] })
    proxy = await startGrpcProxy(directory, Number(server.addresses[0]!.split(':').at(-1)))
    etcd = etcdClient({ endpoints: `127.0.0.1:${proxy.port}`, timeoutMs: 30_000 })
  })
  afterAll(async () => {
    for (const part of [etcd, proxy, server]) await part[Symbol.asyncDispose]()
    await rm(directory, { recursive: true, force: true })
  })

  test("renews a lock's lease and preserves server error codes", async () => {
    const lease = await coordination(etcd, { ttl: 600 }).lock('a', async ({ key }) => {
      const { lease } = (await etcd.get(key))!
      expect(await etcd.leases.renew(lease, { retry: false })).toBe(600)
      return lease
    })
    await expect(etcd.put('k', '', { lease })).rejects.toMatchObject({
      code: Code.NOT_FOUND,
      outcome: 'not-applied',
    })
  })

  test('resumes a coalesced watch after a proxy restart', async () => {
    const startRevision = (await etcd.put('other', '')).revision + 1
    const create = async (key: string) => {
      const watch = etcd.watchBatches(key, { startRevision })[Symbol.asyncIterator]()
      await watch.next()
      return watch
    }
    await create('k')
    const joined = await create('k')
    await proxy.restart()
    await etcd.get('k')
    const batch = joined.next()
    // Wait for the watch to resume by creating more watches after it. Writing earlier would mask a
    // wrong revision.
    const others = create('a')
      .then(() => create('b'))
      .then(() => create('c'))
    await Promise.race([batch, others])
    await server.client.put('k', 'new')
    expect((await batch).value).toMatchObject({ events: [{ pair: { text: 'new' } }] })
  })
})
