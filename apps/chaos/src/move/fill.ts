import type { EtcdClient } from '@coracle/etcd-client'
import pMap from 'p-map'

const KEYS_PER_TXN = 100
const WORKERS = 8
const VALUE = Buffer.alloc(100, 'v')

/** Writes keys with 100-byte values. The first `leases` keys each get a one-hour lease. */
export async function fill(
  client: EtcdClient,
  { keys, leases }: { readonly keys: number; readonly leases: number },
): Promise<void> {
  const total = Math.max(keys, leases)
  const preparePut = async (at: number) => ({
    put: `filled/${at}`,
    value: VALUE,
    lease: at < leases ? await client.leases.grant(3_600) : undefined,
  })
  const write = async (txn: number): Promise<void> => {
    const first = txn * KEYS_PER_TXN
    const length = Math.min(KEYS_PER_TXN, total - first)
    await client.txn({
      success: await Promise.all(Array.from({ length }, (_, at) => preparePut(first + at))),
    })
  }
  await pMap(Array(Math.ceil(total / KEYS_PER_TXN)).keys(), write, { concurrency: WORKERS })
}
