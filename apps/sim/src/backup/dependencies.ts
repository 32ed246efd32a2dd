import type { EtcdClient } from '@coracle/etcd-client'
import type { Bucket } from './bucket.ts'
import type { History } from './history.ts'
import type { World } from './world.ts'

/** The part of a deployment that its replicas, writers and auditor use. */
export interface Dependencies {
  readonly world: World
  readonly bucket: Bucket
  readonly addresses: readonly string[]
  /** The history of the running cluster. */
  readonly history: History
  /** The history that each of the archive's timelines contains. */
  readonly timelines: Map<string, History>
  /** The address of the replica whose agent most recently began to back up. */
  active: string | null
  /**
   * Sends a request through a random replica. Returns null, after a delay, if the request fails or
   * times out, or if `history` is no longer the cluster's history.
   */
  call<Result>(
    history: History,
    request: (client: EtcdClient) => Promise<Result>,
  ): Promise<Result | null>
}
