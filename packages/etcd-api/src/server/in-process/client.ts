/** The in-process client. */
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { type CarriedClientOptions, type Carrier, clientOver } from '@coracle/etcd-client/carrier'
import { codecsOf, complete, type Halves, toSafeInteger } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import type * as released from '../../deprecated.ts'

/** An `@coracle/etcd-client` client that calls the server directly, without sockets. */
export interface InProcessClient extends EtcdClient, Pick<released.EtcdClient, 'call'> {}

export function inProcessClient(carrier: Carrier, options: CarriedClientOptions): InProcessClient {
  const client = clientOver(carrier, options)
  return {
    ...client,
    async call<Response>(method: string, request: object = {}, given?: CallOptions) {
      const path = method as keyof Methods
      const whole = complete(codecsOf(path).requests, request)
      return withNumbers(await client.raw.call(path, whole, given)) as Response
    },
  }
}

/** Matches the names of id fields, whose 64-bit values do not fit in a JavaScript number. */
const ID_FIELD = /(?:ID|_id|^lease|^leader)$/

/** Converts a decoded message to a plain object. 64-bit integers other than ids become numbers. */
function withNumbers(value: unknown, field = ''): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (Array.isArray(value)) return value.map((each) => withNumbers(each, field))
  if ('low' in value) {
    const { low, high } = value as Halves
    const number = toSafeInteger({ low, high })
    return number !== 0 && ID_FIELD.test(field) ? { low, high } : number
  }
  const message: Record<string, unknown> = {}
  // Use for...in to include default values inherited from the prototype.
  for (const name in value) {
    const each: unknown = Reflect.get(value, name)
    if (each !== null && typeof each !== 'function') message[name] = withNumbers(each, name)
  }
  return message
}
