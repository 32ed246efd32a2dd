/**
 * An in-process cluster that runs on a simulated clock. Tests use it to back up and restore a
 * cluster while clients are connected.
 */
import { type EmbeddedCluster, startCluster } from '@coracle/etcd-api'
import type { EtcdClient, Operation, WatchedEvent } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { type Random, steadyEnvironment, type VirtualClock } from '@coracle/simulator/internal'

/** The puts and deletes that were committed in one revision. */
export type Revision = readonly WatchedEvent[]

export interface Backup {
  readonly history: readonly Revision[]
  /** The TTL of each active lease in seconds, keyed by lease ID. */
  readonly leases: ReadonlyMap<bigint, number>
}

export interface Member {
  readonly client: EtcdClient
  readonly isRunning: boolean
  /** Aborts with a connection error if the member crashes, because it then never responds. */
  readonly exited?: AbortSignal
}

export interface RunningCluster {
  readonly client: EtcdClient
  readonly members: readonly Member[]
  close(): Promise<void>
}

export interface World {
  readonly clock: VirtualClock
  readonly random: Random
}

/**
 * TTL in seconds for the temporary leases that `restore` creates. A restore replays every write,
 * including writes to keys whose lease has since expired. Such leases are recreated for the replay
 * and then revoked.
 */
const REPLAY_TTL = 3_600

export class VirtualCluster<Running extends RunningCluster = EmbeddedCluster> {
  readonly #world: World
  readonly #launch: () => Promise<Running>
  #running: Running | null = null
  #history: Revision[] = []

  /** `launch` starts an empty cluster. The first one starts with {@link restore}. */
  constructor(world: World, launch: () => Promise<Running>) {
    this.#world = world
    this.#launch = launch
  }

  static async start(world: World, members = 1): Promise<VirtualCluster> {
    const environment = steadyEnvironment(world.clock, world.random)
    const options = { members, environment, limits: { maxTxnOps: 1_024 } }
    const cluster = new VirtualCluster(world, () => startCluster(options))
    await cluster.restore({ history: [], leases: new Map() })
    return cluster
  }

  /** The running cluster, or null during a restore. */
  get running(): Running | null {
    return this.#running
  }

  /**
   * Gives tests direct access to the cluster, without simulated latency or faults. Throws during a
   * restore.
   */
  get admin(): Running {
    if (this.#running === null) throw new Error('the cluster is being restored')
    return this.#running
  }

  /** Returns all committed revisions. */
  readHistory(): Promise<readonly Revision[]> {
    return this.#catchUp(this.admin)
  }

  async backUp(): Promise<Backup> {
    const { leases } = this.admin.client
    const history = await this.readHistory()
    const infos = await Promise.all((await leases.list()).map((id) => leases.get(id)))
    return {
      history,
      leases: new Map(infos.flatMap((info) => (info ? [[info.id, info.ttl]] : []))),
    }
  }

  /** Stops the cluster and returns all committed revisions. */
  async stop(): Promise<readonly Revision[]> {
    const lost = this.admin
    this.#running = null
    // Let in-flight writes commit.
    await this.#world.clock.sleep(100)
    const history = await this.#catchUp(lost)
    await lost.close()
    return history
  }

  /** Starts a new cluster with the backup's keys, revisions and leases. */
  async restore({ history, leases }: Backup): Promise<void> {
    const cluster = await this.#launch()
    const { client } = cluster
    const used = new Set([...history.flat().map(({ pair }) => pair.lease), ...leases.keys()])
    used.delete(0n)
    for (const id of used) {
      const request = { ID: fromBigInt(id), TTL: leases.get(id) ?? REPLAY_TTL }
      await client.raw.call('etcdserverpb.Lease/LeaseGrant', request)
    }
    for (const events of history) await client.txn({ success: events.map(toOperation) })
    this.#history = [...history]
    this.#follow(cluster, this.#history).catch((error: unknown) => {
      if (this.#running === cluster) throw error
    })
    for (const id of used) if (!leases.has(id)) await client.leases.revoke(id)
    this.#running = cluster
  }

  async #catchUp({ client }: Running): Promise<readonly Revision[]> {
    const { revision } = await client.range('any')
    while (this.#history.length + 1 < revision) await this.#world.clock.sleep(1)
    return [...this.#history]
  }

  async #follow({ client }: Running, history: Revision[]): Promise<void> {
    // Watch from the first revision that is not in `history`. An empty store is at revision 1, so
    // `history[0]` is revision 2.
    const options = { startRevision: history.length + 2, timeoutMs: Infinity }
    for await (const { events } of client.watchBatches({ prefix: '' }, options))
      for (const event of events) {
        const at = event.pair.modRevision - 2
        history[at] = [...(history[at] ?? []), event]
      }
  }
}

function toOperation({ type, pair: { key, value, lease } }: WatchedEvent): Operation {
  return type === 'delete'
    ? { delete: key }
    : { put: key, value, ...(lease === 0n ? {} : { lease }) }
}
