import { deepStrictEqual } from 'node:assert'
import { inspect } from 'node:util'
import { fromBigInt } from '@coracle/etcd-protocol'
import { expect, test } from 'vitest'
import type { EtcdClient } from '../src/index.ts'
import { pairOf } from '../src/kv/pair.ts'
import { leaseIdOf } from '../src/kv/requests.ts'
import { scripted } from './scripted.ts'

const printed = (value: Uint8Array): string =>
  inspect(pairOf({ key: Buffer.from('mode'), value, mod_revision: 3 }), { breakLength: Infinity })

test('prints keys and values as strings unless they are invalid UTF-8', () => {
  expect(printed(Buffer.from('fast'))).toBe(
    "{ keyText: 'mode', text: 'fast', createRevision: 0, modRevision: 3, version: 0, lease: 0n }",
  )
  expect(printed(Uint8Array.of(0xff))).toContain("keyText: 'mode', value: Uint8Array(1) [ 255 ],")
})

const ID = 2n ** 62n + 1n
const [id, digits] = [fromBigInt(ID), String(ID)]

test('serializes a key-value pair to JSON losslessly', () => {
  const pair = pairOf({ key: Buffer.from('größe'), value: Uint8Array.of(0xff), lease: id })
  expect(JSON.parse(JSON.stringify(pair))).toEqual({
    keyText: 'größe',
    value: '/w==',
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease: digits,
  })
})

test('returns byte arrays that decode with toString and deep-equal a plain Uint8Array', () => {
  const { key, value } = pairOf({ key: Buffer.from('größe'), value: Buffer.from('hi') })
  expect([String(key), value.toString()]).toEqual(['größe', 'hi'])
  deepStrictEqual(value, Uint8Array.of(104, 105))
})

const header = { cluster_id: id }

test.each<[string, (etcd: EtcdClient) => Promise<unknown>, object, object]>([
  ['status', (etcd) => etcd.status(), { header }, { clusterId: digits, leader: null }],
  [
    'members.list',
    (etcd) => etcd.members.list(),
    { members: [{ ID: id }] },
    { members: [{ id: digits }] },
  ],
  [
    'members.add',
    (etcd) => etcd.members.add([]),
    { header, member: { ID: id } },
    { clusterId: digits, added: { id: digits } },
  ],
  [
    'alarms.list',
    (etcd) => etcd.alarms.list(),
    { alarms: [{ memberID: id }] },
    [{ memberId: digits }],
  ],
  ['lease', (etcd) => etcd.lease(9), { TTL: 9 }, { id: expect.any(String), ttl: 9 }],
  ['leases.grant', (etcd) => etcd.leases.grant(9), { TTL: 9 }, { id: expect.any(String) }],
  ['leases.get', (etcd) => etcd.leases.get(ID), { ID: id }, { id: digits }],
  ['leases.list', (etcd) => etcd.leases.list(), { leases: [{ ID: id }] }, [digits]],
])('serializes ids in the %s result as JSON strings', async (_, call, response, expected) => {
  const { etcd, next } = scripted()
  const result = call(etcd)
  await (await next()).answer(response)
  expect(JSON.parse(JSON.stringify(await result))).toMatchObject(expected)
})

test('keyText keeps a leading U+FEFF, so that it names the same key', () => {
  expect(pairOf({ key: Buffer.from('\uFEFFkey') }).keyText).toBe('\uFEFFkey')
})

test('a lease id from JSON is accepted', () => {
  expect([leaseIdOf(digits), leaseIdOf({ id: digits })]).toEqual([id, id])
  expect(() => leaseIdOf('0x10')).toThrow(TypeError)
})
