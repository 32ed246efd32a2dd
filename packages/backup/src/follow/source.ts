/** The cluster that is followed. */
import { ClientError, type EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, toSafeInteger } from '@coracle/etcd-protocol'

export interface Source {
  readonly client: EtcdClient
}

/** As a key, the first of all; as the end of a range, none. */
export const ANY_KEY: Uint8Array = Uint8Array.of(0)

/** Linearizable: afterwards, the member has applied everything up to the result. */
export async function fetchRevision({ client }: Source, signal?: AbortSignal): Promise<number> {
  // Any key would do. With this one, the console's statistics tell who asks.
  const request = { key: Buffer.from(BACKUP_KEYS.status), count_only: true }
  const { header } = await client.raw.call('etcdserverpb.KV/Range', request, { signal })
  return toSafeInteger(header?.revision)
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
