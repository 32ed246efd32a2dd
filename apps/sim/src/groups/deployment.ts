import { Faults } from '../harness/faults.ts'
import type { World } from '../operator/world.ts'
import type { Group } from './group.ts'
import { type Conditions, Host } from './host.ts'

const IDS = 'pqrst'
/** Names that a fault can affect before their groups exist. */
const NAMES = ['a', 'b']

/** The processes, and the groups that the application has created on them. */
export class Deployment {
  readonly world: World
  readonly faults: Faults<Host>
  /** The processes that all others list as peers. */
  hosts: readonly Host[]
  readonly groups: Set<Group> = new Set()
  readonly usedNames: Set<string> = new Set()
  /** The number of groups that were ever created. */
  created = 0
  readonly #conditions: Conditions
  #added = 0

  constructor(world: World, size: number, conditions: Conditions = {}) {
    const { clock, random } = world
    this.world = world
    this.#conditions = conditions
    this.hosts = Array.from({ length: size }, () => this.#newHost())
    for (const host of this.hosts) start(host, this.hosts)
    this.faults = new Faults(world, {
      hosts: () => this.hosts,
      start: (host) => host.resume(),
      maxTimeouts: 10,
      isWithoutDns: true,
      extra: {
        'a group stops': async ({ replicas }) => {
          if (replicas.size > 0) world.spawn(random.pick([...replicas.values()]).node.close())
        },
        'a clean restart': (host) => host.restart(),
        'a disk error': async (host, ms) => {
          host.hasDiskError = true
          await clock.sleep(ms)
          host.hasDiskError = false
          host.resume()
        },
        'a group fails': async ({ failing }, ms) => {
          const name = random.pick([...NAMES, ...Array.from(this.groups, (group) => group.name)])
          failing.add(name)
          await clock.sleep(ms)
          failing.delete(name)
        },
      },
    })
  }

  async addHost(): Promise<Host> {
    const host = this.#newHost()
    const hosts = [...this.hosts, host]
    start(host, hosts)
    await this.setHosts(hosts)
    return host
  }

  /** Changes `peers` on one process after the other, so that they disagree for a while. */
  async setHosts(hosts: readonly Host[]): Promise<void> {
    const { world } = this
    world.record('operator: change peers', hosts.map(({ id }) => id).join())
    for (const host of world.random.shuffle(hosts)) {
      await world.sleepTimeouts(world.random.exponential(0.5))
      host.peers = hosts.map(({ id, address }) => ({ id, address }))
      host.running?.setPeers(host.peers)
    }
    this.hosts = hosts
  }

  #newHost(): Host {
    return new Host(this.world, IDS.charAt(this.#added++), this.#conditions)
  }
}

function start(host: Host, hosts: readonly Host[]): void {
  host.peers = hosts.map(({ id, address }) => ({ id, address }))
  host.resume()
}
