/** A client pinned to one member, with no retries or failover. */
import {
  type ClientTls,
  type EtcdClient,
  etcdClient,
  type RangeOptions,
  type User,
} from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'

/**
 * Creates a client for `host:port` or a Unix socket URL. Requests fail immediately if the server is
 * down.
 */
export function directClient(address: string, tls?: ClientTls, user?: User): EtcdClient {
  return etcdClient({
    endpoints: address,
    tls,
    user,
    // A safeguard against hangs. Tests that expect a timeout override it.
    timeoutMs: 30_000,
    retry: false,
    waitForReady: false,
    allowStartingMember: true,
    // Make requests wait for a leader instead of failing.
    metadata: { hasleader: 'false' },
  })
}

/** Returns the values of all keys with a prefix. Waits until the member is reachable. */
export async function listTexts(
  client: EtcdClient,
  prefix: string,
  options: RangeOptions = {},
): Promise<ReadonlyMap<string, string>> {
  const { pairs } = await client.range({ prefix }, { waitForReady: true, ...options })
  return new Map(pairs.map(({ keyText, text }) => [keyText, text]))
}

/** Returns the KV hash at a revision. */
export async function fetchHash(
  client: EtcdClient,
  revision: number,
): Promise<{ readonly hash: number; readonly compactRevision: number }> {
  const path = 'etcdserverpb.Maintenance/HashKV'
  const answer = await client.raw.call(path, { revision }, { waitForReady: true })
  return { hash: answer.hash, compactRevision: toSafeInteger(answer.compact_revision) }
}

/** Returns the member ID in hexadecimal. */
export async function fetchMemberId(client: EtcdClient): Promise<string> {
  return (await client.status()).memberId.toString(16)
}
