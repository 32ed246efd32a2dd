import type { EtcdClient, Operation } from '@coracle/etcd-client'
import type { SimulatedHost } from '../harness/host.ts'
import type { Invariants } from '../harness/invariants.ts'
import type { Bucket } from './bucket.ts'
import type { History } from './history.ts'
import type { WallClocks } from './wall-clocks.ts'
import type { World } from './world.ts'

/** The part of a deployment that its replicas, writers and auditor use. */
export interface Dependencies {
  readonly world: World
  readonly bucket: Bucket
  readonly clocks: WallClocks
  readonly invariants: Pick<Invariants<SimulatedHost<unknown>>, 'track'>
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
  /** Sends one write through a random replica, and reports it to `invariants`. */
  write(operation: Operation): Promise<void>
}
