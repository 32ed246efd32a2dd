import { bootstrapMembership, type Membership } from '@coracle/raft-core'
import { Faults } from '../harness/faults.ts'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import type { World } from '../operator/world.ts'
import { type Configuration, Host } from './host.ts'

/** The hosts of one run. */
export class Deployment {
  readonly world: World
  readonly invariants: Invariants<Host>
  hosts: readonly Host[] = []

  constructor(world: World) {
    this.world = world
    this.invariants = new Invariants(world, {
      hosts: () => this.hosts,
      leaderView: ({ kv, clusterId }) => {
        const status = kv?.node.status()
        return status?.role === 'leader' ? { ...status, clusterId } : null
      },
      write: (host, write) => host.write(write),
      read: (host) => host.read(),
    })
  }

  /** Creates a host with empty disks. It replaces any earlier host with this id. */
  create(id: string): Host {
    const host = new Host(this.world, id)
    this.hosts = [...this.hosts.filter((each) => each.id !== id), host]
    return host
  }

  /** Creates the other hosts of a cluster of three or five, next to host `a`. */
  createOthers(): readonly Host[] {
    return ['b', 'c', 'd', 'e']
      .slice(0, this.world.random.pick([2, 2, 4]))
      .map((id) => this.create(id))
  }

  /** Starts the hosts in random order. Each start can take up to `maxGap` election timeouts. */
  async start(
    hosts: readonly Host[],
    configure: (host: Host) => Configuration,
    maxGap = 0.5,
  ): Promise<void> {
    const { random } = this.world
    const order = hosts.map((host) => ({ host, rank: random.next() }))
    for (const { host } of order.sort((a, b) => a.rank - b.rank)) {
      await host.start(configure(host))
      await this.world.sleepTimeouts(random.next() * maxGap)
    }
  }

  /** Bootstraps the original cluster, and writes to it through every member. */
  async bootstrap(hosts: readonly Host[], storesOwner = true): Promise<void> {
    await this.start(hosts, () => ({ membership: listOf(hosts), storesOwner }))
    for (let rounds = this.world.random.whole(1, 6); rounds > 0; rounds--)
      await this.invariants.checkProgress(hosts)
  }

  /** Injects the common faults while clients write. */
  async injectTransientFaults(timeouts: number): Promise<void> {
    const { world } = this
    const faults = new Faults(world, { hosts: () => this.hosts, start: (host) => host.resume() })
    await this.invariants.underLoad(() => faults.during(() => world.sleepTimeouts(timeouts), 1))
  }

  /** Adds a running host as a voter, through whichever host leads. */
  async addMember({ id, peer }: Host): Promise<void> {
    await this.world.eventually(`${id} was added`, () =>
      succeeds(this.hosts.find(leads)?.kv?.node.addMember(peer)),
    )
  }

  async retry(what: string, request: () => Promise<unknown>): Promise<void> {
    await this.world.eventually(what, () => succeeds(request()))
  }

  async expectWarning(host: Host, pattern: RegExp): Promise<void> {
    await this.world.eventually(`${host.id} warned about ${pattern.source}`, () =>
      host.warnings.some((warning) => pattern.test(warning)),
    )
  }
}

export function leads({ kv }: Host): boolean {
  return kv?.node.status().role === 'leader'
}

export function listOf(hosts: readonly Host[]): Membership {
  return bootstrapMembership(hosts.map(({ peer }) => peer))
}
