/** v3lockpb.Lock: the client at the head of the lock's queue holds the lock. */
import type { Init } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type { Call } from '../call/call.ts'
import { type Method, unary } from '../context/method.ts'
import * as errors from '../../protocol/errors.ts'
import type { KvCalls } from './kv-calls.ts'
import type { OwnerQueue } from './owner-queue.ts'

export function lockService(queue: OwnerQueue, kv: KvCalls): Record<string, Method> {
  return {
    Lock: unary((request: wire.LockRequest, call: Call) => lock(queue, request, call)),
    Unlock: unary(
      async ({ key }: wire.UnlockRequest, call: Call): Promise<Init<wire.UnlockResponse>> => {
        const { header } = await kv.deleteRange({ key }, call)
        return { header }
      },
    ),
  }
}

const EMPTY = new Uint8Array(0)

async function lock(
  queue: OwnerQueue,
  { name, lease }: wire.LockRequest,
  call: Call,
): Promise<Init<wire.LockResponse>> {
  const entry = await queue.join(name, lease, EMPTY, call)
  const header = await queue.untilOwner(entry, call)
  if (header === null) throw errors.sessionExpired
  return { header, key: entry.key }
}
