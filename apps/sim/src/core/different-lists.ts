/**
 * Starts the initial members with different lists, under faults. Several clusters may form, which
 * the common invariants forbid, so this scenario checks each cluster separately.
 */
import type { ClusterId } from '@coracle/raft-core'
import { Faults } from '../harness/faults.ts'
import type { World } from '../operator/world.ts'
import { listOf } from './deployment.ts'
import { type Configuration, Host } from './host.ts'

const IDS = ['a', 'b', 'c', 'd', 'e']
/** A host that has committed this entry, which holds the cluster id, belongs to a cluster. */
const CLUSTER_ID_INDEX = 2
const ROUNDS = 40

/** What was observed about one cluster id. */
interface Cluster {
  readonly voters: readonly string[]
  readonly acknowledged: number[]
}

export async function runDifferentLists(world: World): Promise<void> {
  const hosts = IDS.map((id) => new Host(world, id))
  const clusters = new Clusters(world)
  const configurations = pickConfigurations(world, hosts)
  if (world.random.chance(0.5)) split(world, hosts)
  // Both lists name the second host.
  const late = world.random.derive('late start').chance(0.5) ? hosts[1] : undefined
  const started = world.random.shuffle(hosts).filter((host) => host !== late)
  for (const host of started) {
    await host.start(configurations.get(host) ?? {})
    await world.sleepTimeouts(world.random.next() * 0.3)
  }
  const running = (): readonly Host[] => hosts.filter((host) => started.includes(host))
  const faults = new Faults(world, { hosts: running, start: (host) => host.resume() })
  await faults.during(async () => {
    for (let write = 1; write <= ROUNDS; write++) {
      if (late !== undefined && write === ROUNDS / 2) {
        // The late host can learn the initial voters only from nodes that have restored them.
        world.record('fault: all restart before a late start', late.id)
        for (const host of started) host.crash()
        for (const host of started) host.resume()
        started.push(late)
        world.spawn(late.start(configurations.get(late) ?? {}))
      }
      for (const host of hosts) clusters.observe(host)
      world.spawn(clusters.write(world.random.pick(hosts), write))
      world.spawn(clusters.read(world.random.pick(hosts)))
      await world.sleepTimeouts(world.random.exponential(0.3))
    }
  }, 1.5)
  world.network.heal()
  await clusters.checkProgress(hosts)
}

/** Gives each host one of two lists that name it. Some hosts get only contacts instead. */
function pickConfigurations({ random }: World, hosts: readonly Host[]): Map<Host, Configuration> {
  const short = hosts.slice(0, random.whole(2, 4))
  const long = hosts.slice(random.whole(0, 1))
  const configure = (host: Host): Configuration => {
    if (random.chance(0.1)) return { contacts: listOf(hosts).peers }
    const isShort = short.includes(host) && (!long.includes(host) || random.chance(0.7))
    return { membership: listOf(isShort ? short : long) }
  }
  return new Map(hosts.map((host) => [host, configure(host)]))
}

/** Partitions the hosts during the first elections, so that both lists can elect a leader. */
function split(world: World, hosts: readonly Host[]): void {
  const [left, right] = [hosts.slice(0, 2), hosts.slice(2)]
  for (const a of left) for (const b of right) world.network.partition(a.address, b.address)
  world.spawn(world.sleepTimeouts(1 + 4 * world.random.next()).then(() => world.network.heal()))
}

class Clusters {
  readonly #world: World
  readonly #clusters = new Map<ClusterId, Cluster>()

  constructor(world: World) {
    this.#world = world
  }

  /**
   * Returns the host's cluster, and checks that its nodes have the same first entry. The membership
   * never changes here, so it shows that entry even after compaction.
   */
  observe({ id, kv, clusterId }: Host): Cluster | null {
    const status = kv?.node.status()
    if (!status || clusterId === null || status.appliedIndex < CLUSTER_ID_INDEX) return null
    const { voters } = status.membership
    const cluster = this.#clusters.get(clusterId) ?? { voters, acknowledged: [] }
    this.#clusters.set(clusterId, cluster)
    if (voters.join() !== cluster.voters.join())
      this.#world.violated(
        'log matching',
        `${id} has the initial voters ${voters.join()}, and its cluster ${cluster.voters.join()}`,
      )
    return cluster
  }

  async write(host: Host, write: number): Promise<void> {
    if (!(await host.write(write))) return
    this.observe(host)?.acknowledged.push(write)
    this.#world.tally.acknowledged += 1
  }

  /** Makes a linearizable read and checks it. Resolves with whether it succeeded. */
  async read(host: Host): Promise<boolean> {
    const before = [...(this.observe(host)?.acknowledged ?? [])]
    const found = await host.read()
    if (found === null) return false
    this.#world.tally.reads += 1
    const lost = before.filter((write) => !found.includes(write))
    if (lost.length > 0)
      this.#world.violated('no lost write', `${host.id} lacks the writes ${lost.join()}`)
    return true
  }

  /**
   * A cluster that has committed an entry has a majority of its voters, which no other cluster may
   * take from it. It must therefore serve again, and report each voter that belongs elsewhere.
   */
  async checkProgress(hosts: readonly Host[]): Promise<void> {
    const world = this.#world
    for (const cluster of this.#clusters.values()) {
      const voters = hosts.filter(({ id }) => cluster.voters.includes(id))
      const name = cluster.voters.join()
      for (const host of voters)
        await world.eventually(`${host.id} served ${name} or was reported`, async () => {
          if (this.observe(host) === cluster) return await this.read(host)
          const warning = `rejects its member "${host.id}"`
          return voters.some(({ warnings }) => warnings.some((each) => each.includes(warning)))
        })
      const members = voters.filter((host) => this.observe(host) === cluster)
      if (2 * members.length <= voters.length)
        world.violated('no lost write', `the cluster of ${name} has lost its majority`)
    }
  }
}
