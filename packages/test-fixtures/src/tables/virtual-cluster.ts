/**
 * A real cluster running in virtual time. It can be backed up and restored while clients are
 * connected.
 */
import { type EmbeddedCluster, startCluster } from '@coracle/etcd-api'
import type { Operation, WatchedEvent } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { type Random, steadyEnvironment, type VirtualClock } from '@coracle/simulator/world'

/** The events of one revision. */
export type Revision = readonly WatchedEvent[]

export interface Backup {
  readonly history: readonly Revision[]
  /** TTLs by lease ID. */
  readonly leases: ReadonlyMap<bigint, number>
}

export interface World {
  readonly clock: VirtualClock
  readonly random: Random
}

/**
 * TTL for temporary leases during a restore. Replaying an old write requires its lease, even if
 * that lease has since expired. These leases are revoked after the replay.
 */
const REPLAY_TTL = 3_600

export class VirtualCluster {
  readonly #world: World
  readonly #size: number
  #running: EmbeddedCluster | null = null
  #history: Revision[] = []

  private constructor(world: World, size: number) {
    this.#world = world
    this.#size = size
  }

  static async start(world: World, size = 1): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(world, size)
    await cluster.restore({ history: [], leases: new Map() })
    return cluster
  }

  /** The running cluster, or null during a restore. */
  get running(): EmbeddedCluster | null {
    return this.#running
  }

  /**
   * The running cluster, for requests that bypass the simulated network. Throws while the cluster
   * is being restored.
   */
  get admin(): EmbeddedCluster {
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

  /** Stops the cluster and returns its committed history. */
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
    const environment = steadyEnvironment(this.#world.clock, this.#world.random)
    const cluster = await startCluster({
      members: this.#size,
      environment,
      limits: { maxTxnOps: 1_024 },
    })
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

  async #catchUp({ client }: EmbeddedCluster): Promise<readonly Revision[]> {
    const { revision } = await client.range('any')
    while (this.#history.length + 1 < revision) await this.#world.clock.sleep(1)
    return [...this.#history]
  }

  async #follow({ client }: EmbeddedCluster, history: Revision[]): Promise<void> {
    // Add 2, because an empty store is at revision 1 and the first write creates revision 2.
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
