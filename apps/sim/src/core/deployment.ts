import { bootstrapMembership, type Membership, RaftError } from '@coracle/raft-core'
import type { World } from '../operator/world.ts'
import { type Configuration, Host } from './host.ts'

/** The hosts of one run, and the checks of their data. */
export class Deployment {
  readonly world: World
  /** The keys that the original cluster has acknowledged. */
  readonly #acknowledged: string[] = []
  #writes = 0

  constructor(world: World) {
    this.world = world
  }

  /** Creates a host with empty disks. It replaces any earlier host with this id. */
  create(id: string): Host {
    return new Host(this.world, id)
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
  async bootstrap(hosts: readonly Host[]): Promise<void> {
    await this.start(hosts, () => ({ membership: listOf(hosts) }))
    for (let rounds = this.world.random.whole(2, 8); rounds > 0; rounds--) await this.serve(hosts)
  }

  /** Waits until each host has written a key, and checks that it has exactly the cluster's keys. */
  async serve(hosts: readonly Host[]): Promise<void> {
    for (const host of hosts) {
      const key = `key ${(this.#writes += 1)}`
      await this.retry(`${host.id} wrote a key`, async () => host.kv?.put(key, host.id))
      this.#acknowledged.push(key)
      this.world.tally.acknowledged += 1
      await this.retry(`${host.id} read the keys`, () => this.checkKeys(host))
    }
  }

  /** Makes one linearizable read, which must fail or return exactly the acknowledged keys. */
  async checkKeys({ id, kv }: Host): Promise<void> {
    const { pairs = [] } = (await kv?.range({ prefix: '' })) ?? {}
    const found = pairs.map(({ keyText }) => keyText).join()
    this.world.tally.reads += 1
    if (found !== this.#acknowledged.toSorted().join())
      this.world.violated('no lost write', `${id} serves the keys [${found}]`)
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

export function listOf(hosts: readonly Host[]): Membership {
  return bootstrapMembership(hosts.map(({ peer }) => peer))
}

/** Resolves with false if the request rejects with a RaftError. */
export async function succeeds(request: Promise<unknown>): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (error instanceof RaftError) return false
    throw error
  }
}
