/** The client of a server in the same process. */
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { type CarriedClientOptions, type Carrier, clientOver } from '@coracle/etcd-client/carrier'
import { codecsOf, complete } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type * as released from './released-types.ts'

/** The client of `@coracle/etcd-client`, without sockets. */
export interface InProcessClient extends EtcdClient, Pick<released.EtcdClient, 'call'> {}

export function inProcessClient(carrier: Carrier, options: CarriedClientOptions): InProcessClient {
  const client = clientOver(carrier, options)
  return {
    ...client,
    async call<Response>(method: string, request: object = {}, given?: CallOptions) {
      const path = method as keyof Methods
      return (await client.raw.call(
        path,
        complete(codecsOf(path).requests, request),
        given,
      )) as Response
    },
  }
}
