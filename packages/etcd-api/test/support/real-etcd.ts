/** Starts a real etcd, if it is installed, for comparison. */
import { etcd, type Member, startCluster } from '@coracle/tooling-processes'
import { type RawClient, rawClient } from './harness.ts'

export interface RealEtcd extends AsyncDisposable {
  readonly client: RawClient
  readonly name: string
  /** The client address. */
  readonly address: string
}

/** A single member on free ports, with a temporary data directory. */
export async function startRealEtcd(flags: readonly string[] = []): Promise<RealEtcd> {
  // Disable fsync, because these tests only compare responses.
  const cluster = await startCluster(etcd(), { size: 1, flags: ['--unsafe-no-fsync', ...flags] })
  const [{ plan, address }] = cluster.members as [Member]
  const client = rawClient(address)
  return {
    client,
    name: plan.name,
    address,
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]()
      await cluster[Symbol.asyncDispose]()
    },
  }
}
