/** Encoders for benchmark requests. */
import { codecOf, codecsOf, type Init } from '@coracle/etcd-protocol'
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  type RangeRequest,
  type RequestOp,
} from '@coracle/etcd-protocol/wire'

const puts = codecOf('etcdserverpb.PutRequest')
const ranges = codecOf('etcdserverpb.RangeRequest')
const txns = codecsOf('etcdserverpb.KV/Txn').requests

const VALUE = new Uint8Array(256).fill(0x76)

export function putRequest(key: string): Uint8Array {
  return puts.encode({ key: Buffer.from(key), value: VALUE })
}

export function rangeRequest(key: string, isSerializable: boolean): Uint8Array {
  return ranges.encode({ key: Buffer.from(key), serializable: isSerializable })
}

export function listRequest(path: string): Uint8Array {
  return ranges.encode(prefix(path))
}

export function prefix(path: string): Pick<RangeRequest, 'key' | 'range_end'> {
  return { key: Buffer.from(`${path}/`), range_end: Buffer.from(`${path}0`) }
}

/** Encodes a transaction that puts the key and reads it back in both branches. */
export function txnRequest(name: string): Uint8Array {
  const key = Buffer.from(name)
  const exists = {
    result: Compare_CompareResult.GREATER,
    target: Compare_CompareTarget.VERSION,
    key,
    version: 0,
  }
  const operations = [put(name), { request_range: { key } }]
  return txns.encode({ compare: [exists], success: operations, failure: operations })
}

/** Encodes a single transaction that puts all the keys. */
export function putAllRequest(keys: readonly string[]): Uint8Array {
  return txns.encode({ success: keys.map(put) })
}

function put(key: string): Init<RequestOp> {
  return { request_put: { key: Buffer.from(key), value: VALUE } }
}

/** Counts occurrences of a field in the message at [start, end), without decoding the values. */
export function countOf(field: number, bytes: Uint8Array, start: number, end: number): number {
  let count = 0
  let at = start
  while (at < end) {
    const tag = bytes[at++] ?? 0
    if (tag >> 3 === field) count += 1
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = bytes[at++] ?? 0
      value += (byte & 0x7f) * scale
      if (byte < 0x80) break
    }
    if ((tag & 7) === 2) at += value
  }
  return count
}
