/** Encodes large transactions in chunks, to avoid blocking an in-process member. */
import type { TxnResponse } from '@coracle/etcd-protocol/wire'
import { checkNames } from '../arguments.ts'
import type { Caller } from '../call/caller.ts'
import { methodOf } from '../call/methods.ts'
import type { TracedOptions } from '../call/options.ts'
import { type Txn, TXN_PARTS, txnRequest } from './txn.ts'

const PATH = 'etcdserverpb.KV/Txn'
const OPERATIONS_PER_SLICE = 2_000
/** Placeholder request that selects the retry policy for writes. */
const ANY_WRITE = { success: [{ request_put: {} }] }

export function isLong({ compare = [], success = [] }: Txn): boolean {
  return compare.length + success.length > OPERATIONS_PER_SLICE
}

/** Relies on protobuf merging concatenated messages by appending their repeated fields. */
export async function sendInSlices(
  caller: Caller,
  txn: Txn,
  { rest, ...options }: TracedOptions,
): Promise<TxnResponse> {
  checkNames('a transaction', txn, TXN_PARTS)
  const { requests, requestType } = methodOf(PATH)
  const slices: Uint8Array[] = []
  for (const name of TXN_PARTS) {
    const list = txn[name] ?? []
    for (let at = 0; at < list.length; at += OPERATIONS_PER_SLICE) {
      const slice = txnRequest({ [name]: list.slice(at, at + OPERATIONS_PER_SLICE) })
      slices.push(requests.encode(caller.settings.namespace.qualify(requestType, slice)))
      await rest?.()
    }
  }
  const sliced: TracedOptions = { ...options, encoded: Buffer.concat(slices) }
  const response = await caller.call(PATH, ANY_WRITE, sliced)
  await rest?.()
  return response
}
