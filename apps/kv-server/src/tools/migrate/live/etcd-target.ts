/** A migration target that supports only the etcd API. */
import { inParallel, nullIf } from '@coracle/backup/internal'
import { Code, type GrantedLease } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import type { Cluster } from './cluster.ts'
import { EtcdWriter } from './etcd-writer.ts'
import { LeaseRenewer } from './lease-renewer.ts'
import type { Target, TargetState } from './target.ts'

const STATELESS: TargetState = { phase: 'none', epoch: 0, revision: 0, source: '', sourceUrls: [] }

export function etcdTarget(cluster: Cluster): Target {
  const { client } = cluster
  const writer = new EtcdWriter(client)
  const keepAlives = new LeaseRenewer(client)
  const grant = async ({ id, ttl }: GrantedLease): Promise<void> => {
    // Ignore "lease already exists". An earlier attempt may have succeeded even though its response
    // was lost.
    await client.raw
      .call('etcdserverpb.Lease/LeaseGrant', { ID: fromBigInt(id), TTL: ttl })
      .catch(nullIf(Code.FAILED_PRECONDITION))
    keepAlives.add(id)
  }
  const remove = async (id: bigint): Promise<void> => {
    if ((await client.leases.get(id, { keys: true }))?.keys.length === 0)
      await client.leases.revoke(id)
  }
  return {
    ...cluster,
    hasPhases: false,
    state: () => Promise.resolve(STATELESS),
    async enter(phase) {
      // If the target is an older Coracle release, use its Follow RPC to block or allow client
      // writes. etcd does not implement this RPC.
      await client.raw
        .call('coracle.Migration/Follow', { following: phase === 'following' })
        .catch(nullIf(Code.UNIMPLEMENTED))
      return STATELESS
    },
    async apply({ granted = [], revisions = [], ended = [] }, signal) {
      await inParallel(granted, grant)
      await writer.write(revisions, signal)
      await inParallel(ended, remove)
    },
    holdLeases: (signal) => keepAlives.run(signal),
    renewLeases: (signal) => keepAlives.renewAll(signal),
  }
}
