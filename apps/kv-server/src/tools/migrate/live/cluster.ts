/** One of the two clusters of a move. */
import { ClientError, Code, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Access } from '../operator/access.ts'

export interface Cluster extends AsyncDisposable {
  readonly client: EtcdClient
  readonly id: bigint
  /** The number of members. */
  readonly size: number
  /** The client URLs of all members. */
  readonly urls: readonly string[]
}

/** As a key, the first of all; as the end of a range, none. */
export const ANY_KEY: Uint8Array = Uint8Array.of(0)

/** Rejects with a ClientError if no member answers. */
export async function connect(access: Access): Promise<Cluster> {
  const client = etcdClient({ ...access, metadata: { 'coracle-migration': 'true' } })
  try {
    const { clusterId: id, members } = await client.members.list({ waitForReady: false })
    const urls = members.flatMap(({ clientUrls }) => clientUrls).sort()
    return { client, id, size: members.length, urls, [Symbol.asyncDispose]: () => client.close() }
  } catch (error) {
    await client.close()
    throw error
  }
}

/** Linearizable: afterwards, the member has applied everything up to the result. */
export async function fetchRevision({ client }: Cluster, signal?: AbortSignal): Promise<number> {
  const request = { key: ANY_KEY, count_only: true }
  const { header } = await client.raw.call('etcdserverpb.KV/Range', request, { signal })
  return toSafeInteger(header?.revision)
}

/** The oldest readable revision between two, by bisection: no cheap call reports the compacted revision. */
export async function findOldestRevision(
  { client }: Cluster,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<number> {
  let [low, high] = [from, to]
  for (let revision = low; low < high; revision = low + Math.floor((high - low) / 2)) {
    const request = { key: ANY_KEY, count_only: true, revision }
    const found = await client.raw
      .call('etcdserverpb.KV/Range', request)
      .catch(nullIf(Code.OUT_OF_RANGE))
    if (found === null) low = revision + 1
    else high = revision
  }
  return low
}

/** The next possible key. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, ANY_KEY])
}

export function hasCode(error: unknown, ...codes: readonly number[]): error is ClientError {
  return error instanceof ClientError && codes.includes(error.code)
}

/** For `catch`: an error with one of these codes is an expected answer. */
export function nullIf(...codes: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (hasCode(error, ...codes)) return null
    throw error
  }
}
