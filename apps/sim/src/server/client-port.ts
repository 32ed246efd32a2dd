/** Calls a member's etcd services directly instead of over gRPC. */
import type { Call, EtcdServices } from '@coracle/etcd-api'
import { codecsOf, type RequestOf } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import { complete } from '@coracle/etcd-protocol/internal'
import type * as wire from '@coracle/etcd-protocol/wire'
import type { KvStateMachine } from '@coracle/kv-state-machine'

/** A member that listens for clients. It may still be replaying its log. */
export interface ClientPort {
  readonly cluster: string
  readonly id: string
  /** The member's own peer URL, and those in its log. At least one of them is always in use. */
  readonly peerUrls: readonly string[]
  readonly stateMachine: KvStateMachine
  readonly rpcs: EtcdServices['rpcs']
}

/** The common name in a client's certificate. Passwords would be hashed on a real thread. */
export type Caller = 'root' | 'reader' | 'anonymous'

/** Resolves with the response, with a stream's first message, or with the server's error. */
export async function call<Path extends keyof wire.Methods>(
  { rpcs }: ClientPort,
  caller: Caller,
  path: Path,
  request: RequestOf<Path> extends infer Request ? Partial<Request> : never,
): Promise<wire.Methods[Path]['response'] | EtcdError> {
  const { requests, responses } = codecsOf(path)
  const rpc = rpcs.get(`/${path}`)
  if (rpc === undefined || rpc.kind === 'duplex') throw new TypeError(`cannot call ${path}`)
  try {
    const whole = complete(requests, request as never)
    if (rpc.kind === 'unary')
      return complete(responses, (await rpc.call(whole, callOf(caller))) as never)
    for await (const first of rpc.call(whole, callOf(caller)))
      return complete(responses, first as never)
    throw new TypeError(`${path} sent no message`)
  } catch (error) {
    if (error instanceof EtcdError) return error
    throw error
  }
}

/** Watches a key, and requests its progress. Returns a function that closes the stream. */
export function watch(
  { rpcs }: ClientPort,
  caller: Caller,
  key: Uint8Array,
  onResponse: (response: wire.WatchResponse) => void,
): () => void {
  const { requests, responses } = codecsOf('etcdserverpb.Watch/Watch')
  const rpc = rpcs.get('/etcdserverpb.Watch/Watch')
  if (rpc?.kind !== 'duplex') throw new TypeError('cannot watch')
  const listeners: (() => void)[] = []
  const end = (): void => listeners.splice(0).forEach((listener) => listener())
  let send = (_request: object): void => {}
  rpc.call({
    ...callOf(caller),
    onceOver: (listener) => listeners.push(listener),
    receive: (receiver) => (send = (request) => receiver.message(request)),
    write(encoded, taken) {
      onResponse(responses.decode(Buffer.concat([encoded as Uint8Array].flat())))
      if (taken) queueMicrotask(taken)
      return true
    },
    pause() {},
    resume() {},
    onRoom() {},
    end,
  })
  send(complete(requests, { create_request: { key } }))
  send(complete(requests, { progress_request: {} }))
  return end
}

function callOf(caller: Caller): Call {
  const commonName = caller === 'anonymous' ? undefined : caller
  return { commonName, cancelled: false, metadata: () => undefined, onceOver() {} }
}
