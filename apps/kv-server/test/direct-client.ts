/** A client that shows what one member does: it neither retries nor turns to another. */
import {
  type ClientTls,
  type EtcdClient,
  etcdClient,
  type RangeOptions,
} from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'

/** `address` is `host:port` or the URL of a socket. A call fails at once if nothing listens there. */
export function directClient(address: string, tls?: ClientTls): EtcdClient {
  return etcdClient({
    endpoints: address,
    tls,
    // Only ends a hang. A test that waits for a timeout sets its own.
    timeoutMs: 30_000,
    retry: false,
    waitForReady: false,
    // Without a leader, the member lets a request wait for one instead of refusing it.
    metadata: { hasleader: 'false' },
  })
}

/** The values of all keys with a prefix. Waits until the member can be reached. */
export async function listTexts(
  client: EtcdClient,
  prefix: string,
  options: RangeOptions = {},
): Promise<ReadonlyMap<string, string>> {
  const { pairs } = await client.range({ prefix }, { waitForReady: true, ...options })
  return new Map(pairs.map(({ keyText, text }) => [keyText, text]))
}

/** The hash of the keys at a revision. */
export async function fetchHash(
  client: EtcdClient,
  revision: number,
): Promise<{ readonly hash: number; readonly compactRevision: number }> {
  const path = 'etcdserverpb.Maintenance/HashKV'
  const answer = await client.raw.call(path, { revision }, { waitForReady: true })
  return { hash: answer.hash, compactRevision: toSafeInteger(answer.compact_revision) }
}

/** In hexadecimal, as etcd prints ids. */
export async function fetchMemberId(client: EtcdClient): Promise<string> {
  return (await client.status()).memberId.toString(16)
}
