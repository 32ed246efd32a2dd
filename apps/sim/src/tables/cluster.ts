/** A cluster of embedded servers on simulated hosts. */
import { type Embedded, startEmbedded } from '@coracle/embedded'
import { Code, type EtcdClient } from '@coracle/etcd-client'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { type Member, type RunningCluster, VirtualLink } from '@coracle/test-fixtures/tables'
import { SimulatedHost } from '../harness/host.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

type Server = Member & Pick<Embedded, 'member'>

export class Host extends SimulatedHost<Server, World> {
  /** Empty for a single member, which needs no peer port. */
  founders: readonly string[] = []
  #exit = new AbortController()

  start(): void {
    const { address, founders, world } = this
    const { signal: exited } = (this.#exit = new AbortController())
    this.launch({
      main: async (process, ready) => {
        const { client, member } = await startEmbedded({
          ...(founders.length > 0 && { address, founders, network: process.clusterNetwork() }),
          location: '/data',
          tickMs: TICK_MS,
          electionTicks: ELECTION_MS / TICK_MS,
          autoCompaction: null,
          log: ({ type, message }) => world.record(`event: ${type}`, `${address}: ${message}`),
          platform: {
            environment: process.environment,
            selectLog: async () => ({ storage: this.disk.open() }),
            openKeys: () => ({ stateMachine: kvStateMachine(), async [Symbol.asyncDispose]() {} }),
          },
        })
        ready({ client, member, isRunning: true, exited })
        return await member.stopped
      },
      exited: (cause) => world.violated('no unexpected stop', `${address}: ${String(cause)}`),
    })
  }

  override crash(): void {
    super.crash()
    this.#exit.abort(new EtcdError(Code.UNAVAILABLE, 'the connection was reset'))
  }
}

export class Cluster implements RunningCluster {
  readonly hosts: readonly Host[]
  /** Fails over between the members, and has no latency or faults of its own. */
  readonly client: EtcdClient
  readonly #world: World

  private constructor(world: World) {
    const addresses = Array.from({ length: world.plan.members }, (_, at) => `m${at}`)
    this.#world = world
    this.hosts = addresses.map((address) => new Host(world, address))
    this.client = new VirtualLink(world, { running: this }, 0).client
    for (const host of this.hosts) {
      // The address is a host name, so that DNS faults affect it.
      world.network.dns.records.set(host.address, () => [host.address])
      if (addresses.length > 1) host.founders = addresses
      host.start()
    }
  }

  static async start(world: World): Promise<Cluster> {
    const cluster = new Cluster(world)
    await cluster.untilServing()
    return cluster
  }

  get members(): readonly Server[] {
    return this.hosts.flatMap(({ running }) => running ?? [])
  }

  untilServing(): Promise<void> {
    return this.#world.eventually('every member serves', () =>
      this.hosts.every(({ running }) => running?.member.health().isReady),
    )
  }

  /** Partitions a member from its peers, and waits until they have a leader. Clients still reach it. */
  async isolate(member: Member): Promise<void> {
    const isolated = this.hosts.find(({ running }) => running === member) as Host
    const others = this.hosts.filter((host) => host !== isolated)
    for (const { address } of others) this.#world.network.partition(isolated.address, address)
    await this.#world.eventually('the majority has a leader', () =>
      others.some(({ running }) => running?.member.node.status().role === 'leader'),
    )
  }

  async close(): Promise<void> {
    await this.client.close()
    for (const host of this.hosts) host.crash()
  }
}
