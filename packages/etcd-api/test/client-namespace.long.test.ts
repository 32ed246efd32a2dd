/** Compares a namespaced client's view with that of an unrestricted client. */
import { etcdClient, type EtcdClient, type Keys } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type EmbeddedServer, startServer } from '../src/index.ts'

/** Keys adjacent to the namespace, and keys that an unprefixed request would match. */
const OUTSIDE = ['\0', 'a', 'app', 'app/', 'app0', 'b', 'z']

let server: EmbeddedServer
let whole: EtcdClient
let app: EtcdClient

beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'] })
  whole = server.client
})
afterAll(() => server.close())

const bytes = (text: string): Uint8Array => Buffer.from(text)
const text = (key: Uint8Array = new Uint8Array()): string => Buffer.from(key).toString()

async function list(etcd: EtcdClient, keys: Keys = { prefix: '' }): Promise<string[]> {
  return (await etcd.range(keys)).pairs.map(({ keyText }) => keyText)
}

describe.each([
  ['over the network', () => etcdClient({ endpoints: server.addresses, namespace: 'app/' })],
  ['in the process', () => server.connect({ namespace: 'app/' })],
])('%s', (_, connect) => {
  beforeEach(async () => {
    await server.reset()
    await whole.txn({ success: OUTSIDE.map((put) => ({ put, value: 'outside' })) })
    app = connect()
    for (const key of ['a', 'b', 'c']) await app.put(key, key)
    return async () => {
      await app.close()
      for (const key of OUTSIDE) expect(await whole.get(key)).toMatchObject({ version: 1 })
    }
  })

  test('adds the prefix to stored keys and strips it from results', async () => {
    expect(await list(whole, { from: 'app/\0', to: 'app0' })).toEqual(['app/a', 'app/b', 'app/c'])
    expect(await app.get('a')).toMatchObject({ keyText: 'a', text: 'a' })
    expect((await app.put('a', '', { previous: true })).previous?.keyText).toBe('a')
    await expect(app.put('', '')).rejects.toThrow('key is not provided')
    await expect(app.delete('')).rejects.toThrow('key is not provided')
  })

  test('limits an unbounded range to the namespace', async () => {
    expect(await list(app)).toEqual(['a', 'b', 'c'])
    expect(await list(app, { from: 'b' })).toEqual(['b', 'c'])
    expect(await list(app, { from: '', to: 'c' })).toEqual(['a', 'b'])
    const paged: string[] = []
    for await (const { pairs } of app.pages({ prefix: '' }, { pageSize: 2 }))
      paged.push(pairs.map(({ keyText }) => keyText).join())
    expect(paged).toEqual(['a,b', 'c'])
    const { previous } = await app.delete({ prefix: '' }, { previous: true })
    expect(previous?.map(({ keyText }) => keyText)).toEqual(['a', 'b', 'c'])
  })

  test('prefixes keys in nested transactions', async () => {
    const inner = {
      compare: [{ key: { prefix: '' }, is: '!=', value: 'outside' }],
      success: [{ put: 'z', value: '' }, { delete: 'b', previous: true }, { get: { from: 'c' } }],
    } as const
    expect(
      await app.txn({ compare: [{ key: 'a', value: 'outside' }], failure: [{ txn: inner }] }),
    ).toMatchObject({
      answers: [
        {
          succeeded: true,
          answers: [
            { type: 'put' },
            { previous: [{ keyText: 'b' }] },
            { pairs: [{ keyText: 'c' }, { keyText: 'z' }] },
          ],
        },
      ],
    })
  })

  test('hides keys outside the namespace from watches and mirrors', async () => {
    await using mirror = await app.mirror({ prefix: '' })
    const { revision } = await whole.put('other', '')
    await mirror.reached((await app.delete('a')).revision)
    expect([...mirror.pairs.keys()]).toEqual(['b', 'c'])
    const events = app.watch({ prefix: '' }, { startRevision: revision, previous: true })
    expect((await events[Symbol.asyncIterator]().next()).value).toMatchObject({
      type: 'delete',
      pair: { keyText: 'a' },
      previous: { keyText: 'a' },
    })
  })

  test('omits lease keys outside the namespace', async () => {
    await using lease = await app.lease(600)
    await app.put('mine', '', { lease })
    await whole.put('of another client', '', { lease })
    expect((await app.leases.get(lease, { keys: true }))?.keys.map(text)).toEqual(['mine'])
  })

  test('prefixes raw requests without mutating them', async () => {
    await using lease = await app.lease(600)
    const request = Object.freeze({ name: bytes('e'), lease: fromBigInt(lease.id) })
    const { leader } = await app.raw.call('v3electionpb.Election/Campaign', request)
    await app.raw.call('v3electionpb.Election/Proclaim', { leader, value: bytes('me') })
    const { kv } = await app.raw.call('v3electionpb.Election/Leader', { name: bytes('e') })
    const key = `e/${lease.id.toString(16)}`
    expect([leader?.name, leader?.key, kv?.key, kv?.value].map(text)).toEqual(['e', key, key, 'me'])
    await app.raw.call('v3electionpb.Election/Resign', { leader })
    const held = await app.raw.call('v3lockpb.Lock/Lock', request)
    expect(await list(whole, { prefix: 'app/e/' })).toEqual([`app/${text(held.key)}`])
    await app.raw.call('v3lockpb.Lock/Unlock', { key: held.key })
    expect(await list(app)).toEqual(['a', 'b', 'c'])
  })

  test('rejects calls that cannot be namespaced', async () => {
    const all = { keys: { prefix: '' }, access: 'read' } as const
    for (const call of [
      () => app.roles.grantPermission('r', all),
      () => app.roles.revokePermission('r', all),
      () => app.roles.get('r'),
      () => app.raw.call('coracle.Inspection/Usage'),
      () => app.raw.call('coracle.Inspection/Versions'),
      () => app.raw.call('coracle.Inspection/Activity'),
    ])
      await expect(call()).rejects.toThrow('use a client without a namespace')
  })
})
