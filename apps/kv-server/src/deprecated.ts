/**
 * The deprecated `@coracle/server/client` entry point, a compatibility wrapper around
 * `@coracle/etcd-client`.
 */
import {
  type CallOptions as EtcdCallOptions,
  ClientError,
  Code,
  etcdClient,
} from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { emitWarning } from '@coracle/raft-core/checks'
import type { MemberStatus } from './tools/processes/statuses.ts'

export interface CallOptions {
  /** The request timeout in milliseconds. Default: 5000. */
  readonly timeoutMs?: number
  /** Cancels the request and rejects with the signal's reason. The request may still take effect. */
  readonly signal?: AbortSignal
  /**
   * Whether to fail immediately if the member is unreachable. Defaults to false for reads and true
   * for other requests.
   */
  readonly failsFast?: boolean
}

/** TLS options. Certificates and keys are PEM-encoded. */
export interface ClientTls {
  /** Trusted CA certificates. Default: Node's built-in CAs. */
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** Whether to verify the server certificate. Default: true. */
  readonly rejectUnauthorized?: boolean
}

export interface Keepalive {
  /**
   * The keepalive interval in milliseconds. The client sends a ping if a call is idle for this
   * long.
   */
  readonly keepaliveMs: number
  readonly keepaliveTimeoutMs: number
}

export interface MemberClient extends Disposable {
  /** The member's address, as `host:port`. */
  readonly address: string
  /** Writes a key. Resolves with the new revision once the cluster acknowledges the write. */
  put(key: string, value: string, options?: CallOptions): Promise<number>
  /** Returns the value of a key, or null if the key does not exist. */
  get(key: string, options?: CallOptions): Promise<string | null>
  /** Writes a key only if it does not exist. Resolves with the key's resulting value. */
  putIfAbsent(key: string, value: string, options?: CallOptions): Promise<string>
  /** Authenticates all following requests as this user. */
  authenticate(user: User, options?: CallOptions): Promise<void>
  /** Lists all keys with a prefix at a single revision. Linearizable by default. */
  list(prefix: string, options?: ListOptions): Promise<ReadonlyMap<string, string>>
  /** Returns the member's status. */
  status(options?: CallOptions): Promise<MemberStatus>
  /** Returns the hash of the key-value store at `revision`. */
  hashKv(revision: number, options?: CallOptions): Promise<HashKv>
}

export interface User {
  readonly name: string
  readonly password: string
}

export interface ListOptions extends CallOptions {
  /**
   * Whether to use a serializable read, which is served locally without a quorum. Default: false.
   */
  readonly serializable?: boolean
  /** Whether to sort by create revision instead of by key. Default: false. */
  readonly byCreation?: boolean
}

export type { MemberStatus }

export interface HashKv {
  readonly hash: number
  readonly compactRevision: number
}

/**
 * Creates a client for the member at `host:port`. Failed calls reject with gRPC errors.
 *
 * @deprecated Use `etcdClient` from `@coracle/etcd-client`.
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
    allowStartingMember: true,
  })
  // Make requests wait for a leader instead of failing immediately.
  const metadata: Record<string, string> = { hasleader: 'false' }
  const call = <Result>(
    { timeoutMs = 5_000, signal, failsFast = true }: CallOptions = {},
    request: (options: EtcdCallOptions) => Promise<Result>,
  ): Promise<Result> =>
    request({ timeoutMs, signal, metadata, retry: false, waitForReady: !failsFast }).catch(
      throwAsGrpc,
    )
  const read: typeof call = (given, request) =>
    call({ ...given, failsFast: given?.failsFast ?? false }, request)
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
      etcd.close().catch((error: Error) => emitWarning(error.message, 'CLEANUP_FAILED'))
    },
  }
}

/** Rethrows a ClientError in the `@grpc/grpc-js` error format. */
function throwAsGrpc(cause: unknown): never {
  if (!(cause instanceof ClientError)) throw cause
  const { code, message: details } = cause
  const name = Object.entries(Code).find(([, each]) => each === code)?.[0]
  throw Object.assign(new Error(`${code} ${name}: ${details}`, { cause }), { code, details })
}
