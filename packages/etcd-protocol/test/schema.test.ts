import { expect, test } from 'vitest'
import { codecNamed, codecsOf, fromBigInt, toBigInt, toUnsigned } from '../src/index.ts'
import { complete } from '../src/schema.ts'

const { requests } = codecsOf('etcdserverpb.KV/Put')

test("encodes messages with etcd's field numbers", () => {
  const bytes = requests.encode({ key: Uint8Array.of(97), lease: 5, prev_kv: true })
  expect([...bytes]).toEqual([0x0a, 1, 97, 0x18, 5, 0x20, 1])
})

test.each([0n, 1n, -1n, 2n ** 53n + 1n, 2n ** 63n - 1n])(
  'encodes and decodes the 64-bit id %s without losing precision',
  (id) => {
    const { lease } = complete(requests, { lease: fromBigInt(id) })
    expect([toBigInt(lease), toUnsigned(lease)]).toEqual([id, BigInt.asUintN(64, id)])
  },
)

test('throws a TypeError for an unknown message type', () => {
  expect(() => codecNamed('toString')).toThrow(new TypeError('unknown message toString'))
})
