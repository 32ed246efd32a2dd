/** Three members on free ports, with data in a temporary directory. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { type Cluster, coracle, createCluster, Member } from '@coracle/tooling-processes'

export class DemoMember extends Member {
  readonly name: string = this.plan.name
  readonly client: EtcdClient = etcdClient({ endpoints: this.address, waitForReady: false })

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await super[Symbol.asyncDispose]()
  }
}

export type DemoCluster = Cluster<DemoMember>

/** Starts the cluster without waiting for the members to be ready. */
export function startCluster(): Promise<DemoCluster> {
  return createCluster((all, plan) => new DemoMember(coracle(), all, plan).start(), {
    prefix: 'coracle-demo-',
    // Use LevelDB so that the demo also exercises this storage backend.
    flags: ['--storage=level'],
  })
}
