/** Calls the KV and Lease services internally with the original caller's credentials. */
import { codecsOf, type Init, type RequestOf } from '@coracle/etcd-protocol'
import { complete } from '@coracle/etcd-protocol/internal'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type { Call } from '../call/call.ts'
import type { Rpc } from '../context/method.ts'

type KvCall<Path extends keyof Methods> = (
  request: Init<RequestOf<Path>>,
  call: Call,
) => Promise<Methods[Path]['response']>

export interface KvCalls {
  readonly range: KvCall<'etcdserverpb.KV/Range'>
  readonly deleteRange: KvCall<'etcdserverpb.KV/DeleteRange'>
  readonly txn: KvCall<'etcdserverpb.KV/Txn'>
  readonly leaseGrant: KvCall<'etcdserverpb.Lease/LeaseGrant'>
}

/** Methods are looked up lazily, so `rpcs` can be populated later. */
export function kvCalls(rpcs: ReadonlyMap<string, Rpc>): KvCalls {
  const caller = <Path extends keyof Methods>(path: Path): KvCall<Path> => {
    const { requests, responses } = codecsOf(path)
    return async (request, call) => {
      const rpc = rpcs.get(`/${path}`)
      if (rpc?.kind !== 'unary') throw new TypeError(`no implementation of ${path}`)
      const response = await rpc.call(complete(requests, request), call)
      return complete(responses, response)
    }
  }
  return {
    range: caller('etcdserverpb.KV/Range'),
    deleteRange: caller('etcdserverpb.KV/DeleteRange'),
    txn: caller('etcdserverpb.KV/Txn'),
    leaseGrant: caller('etcdserverpb.Lease/LeaseGrant'),
  }
}
