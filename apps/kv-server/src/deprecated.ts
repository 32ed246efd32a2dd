/** `@coracle/server/client`, kept for the programs that use it: an adapter to `@coracle/etcd-client`. */
import {
  type CallOptions as EtcdCallOptions,
  ClientError,
  Code,
  etcdClient,
} from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { MemberStatus } from './tools/processes/statuses.ts'

export interface CallOptions {
  /** The deadline. Default 5000. */
  readonly timeoutMs?: number
  /** Cancels the request and rejects with the signal's reason. The request may still take effect. */
  readonly signal?: AbortSignal
  /** Rejects immediately if the member is unreachable. Default: true, except for reads. */
  readonly failsFast?: boolean
}

/** PEM texts. */
export interface ClientTls {
  /** CA certificates. Default: those of Node. */
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** Default true. */
  readonly rejectUnauthorized?: boolean
}

export interface Keepalive {
  /** Time without data, during a call, before the client sends a ping. */
  readonly keepaliveMs: number
  readonly keepaliveTimeoutMs: number
}

export interface MemberClient extends Disposable {
  /** `host:port` of the member. */
  readonly address: string
  /** Resolves with the revision when the cluster has acknowledged the put. */
  put(key: string, value: string, options?: CallOptions): Promise<number>
  /** Null if there is no such key. */
  get(key: string, options?: CallOptions): Promise<string | null>
  /** Puts unless the key exists. Resolves with the resulting value: the given or the existing one. */
  putIfAbsent(key: string, value: string, options?: CallOptions): Promise<string>
  /** Authenticates all following requests as this user. */
  authenticate(user: User, options?: CallOptions): Promise<void>
  /** All keys with a prefix, at one revision. Linearizable by default. */
  list(prefix: string, options?: ListOptions): Promise<ReadonlyMap<string, string>>
  /** The status of the member. */
  status(options?: CallOptions): Promise<MemberStatus>
  /** The hash of the keys at `revision`. */
  hashKv(revision: number, options?: CallOptions): Promise<HashKv>
}

export interface User {
  readonly name: string
  readonly password: string
}

export interface ListOptions extends CallOptions {
  /** Reads the local state of this member, without a quorum. Default false. */
  readonly serializable?: boolean
  /** Sorts by create revision. Default: by key. */
  readonly byCreation?: boolean
}

export type { MemberStatus }

export interface HashKv {
  readonly hash: number
  readonly compactRevision: number
}

/**
 * Creates a client of the member at `host:port`. Its calls reject with gRPC's errors.
 *
 * @deprecated Use `etcdClient` of `@coracle/etcd-client`.
 */
export function memberClient(
  address: string,
  tls: ClientTls | null = null,
  keepalive: Keepalive | null = null,
): MemberClient {
  const etcd = etcdClient({
    endpoints: tls === null ? address : address.replace(/^unix:/, 'unixs:'),
    tls: tls ?? undefined,
    keepaliveIntervalMs: keepalive?.keepaliveMs,
    keepaliveTimeoutMs: keepalive?.keepaliveTimeoutMs,
  })
  // Its requests wait at the member for a leader.
  const metadata: Record<string, string> = { hasleader: 'false' }
  const call = <Answer>(
    { timeoutMs = 5_000, signal, failsFast = true }: CallOptions = {},
    request: (options: EtcdCallOptions) => Promise<Answer>,
  ): Promise<Answer> =>
    request({ timeoutMs, signal, metadata, retry: false, waitForReady: !failsFast }).catch(
      throwAsGrpc,
    )
  const read: typeof call = (given, request) => call({ failsFast: false, ...given }, request)
  return {
    address,
    put: (key, value, given) =>
      call(given, async (options) => (await etcd.put(key, value, options)).revision),
    get: (key, given) =>
      read(given, async (options) => (await etcd.get(key, options))?.text ?? null),
    async putIfAbsent(key, value, given) {
      const txn = {
        compare: [{ key, createRevision: 0 }],
        success: [{ put: key, value }],
        failure: [{ get: key }],
      }
      const { results } = await call(given, (options) => etcd.txn(txn, options))
      return results[0]?.[0]?.text ?? value
    },
    async authenticate({ name, password }, given) {
      const { token } = await call(given, (options) =>
        etcd.raw.call('etcdserverpb.Auth/Authenticate', { name, password }, options),
      )
      metadata['token'] = token
    },
    async list(prefix, { serializable, byCreation, ...given } = {}) {
      const sortBy = byCreation ? 'createRevision' : 'key'
      const { pairs } = await read(given, (options) =>
        etcd.range({ prefix }, { ...options, serializable, sortBy }),
      )
      return new Map(pairs.map(({ keyText, text }) => [keyText, text]))
    },
    async status(given) {
      const status = await call(given, (options) => etcd.status(options))
      return {
        id: status.memberId.toString(16),
        leader: status.leader?.toString(16) ?? null,
        term: status.raftTerm,
        revision: status.revision,
        appliedIndex: status.raftAppliedIndex,
      }
    },
    async hashKv(revision, given) {
      const answer = await read(given, (options) =>
        etcd.raw.call('etcdserverpb.Maintenance/HashKV', { revision }, options),
      )
      return { hash: answer.hash, compactRevision: toSafeInteger(answer.compact_revision) }
    },
    [Symbol.dispose]() {
      etcd.close().catch((error: Error) => process.emitWarning(error))
    },
  }
}

/** In the shape that `@grpc/grpc-js` gives its errors. */
function throwAsGrpc(cause: unknown): never {
  if (!(cause instanceof ClientError)) throw cause
  const { code, message: details } = cause
  const name = Object.entries(Code).find(([, each]) => each === code)?.[0]
  throw Object.assign(new Error(`${code} ${name}: ${details}`, { cause }), { code, details })
}
