import type { EtcdClient } from '@coracle/etcd-client'

const KEYS_PER_TXN = 100
const WORKERS = 8
const VALUE = Buffer.alloc(100, 'v')

/** Writes keys of 100 bytes. Each of the first `leases` of them has a lease of an hour. */
export async function fill(
  client: EtcdClient,
  { keys, leases }: { readonly keys: number; readonly leases: number },
): Promise<void> {
  const total = Math.max(keys, leases)
  const putOf = async (at: number) => ({
    put: `filled/${at}`,
    value: VALUE,
    lease: at < leases ? await client.leases.grant(3_600) : undefined,
  })
  const work = async (worker: number): Promise<void> => {
    for (let first = worker * KEYS_PER_TXN; first < total; first += WORKERS * KEYS_PER_TXN) {
      const length = Math.min(KEYS_PER_TXN, total - first)
      await client.txn({
        success: await Promise.all(Array.from({ length }, (_, at) => putOf(first + at))),
      })
    }
  }
  await Promise.all(Array.from({ length: WORKERS }, (_, worker) => work(worker)))
}
