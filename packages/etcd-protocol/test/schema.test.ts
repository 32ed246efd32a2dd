import { expect, test } from 'vitest'
import { codecNamed, codecsOf, complete, fromBigInt, toBigInt, toUnsigned } from '../src/index.ts'

const { requests } = codecsOf('etcdserverpb.KV/Put')

test('a message is encoded with the field numbers of etcd', () => {
  const bytes = requests.encode({ key: Uint8Array.of(97), lease: 5, prev_kv: true })
  expect([...bytes]).toEqual([0x0a, 1, 97, 0x18, 5, 0x20, 1])
})

test.each([0n, 1n, -1n, 2n ** 53n + 1n, 2n ** 63n - 1n])('the id %s keeps all its bits', (id) => {
  const { lease } = complete(requests, { lease: fromBigInt(id) })
  expect([toBigInt(lease), toUnsigned(lease)]).toEqual([id, BigInt.asUintN(64, id)])
})

test('an unknown message is a TypeError', () => {
  expect(() => codecNamed('toString')).toThrow(new TypeError('unknown message toString'))
})
