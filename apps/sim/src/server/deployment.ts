import { encodeCommand } from '@coracle/kv-state-machine'
import { transientFaults } from '../harness/faults.ts'
import { Host } from './host.ts'
import type { Flags, Member } from './member.ts'
import type { World } from './world.ts'

type BootstrapFlags = Required<Pick<Flags, `initial-cluster${'' | '-token' | '-state'}`>>

const MAX_FAULT_MS = 6_000
const encoder = new TextEncoder()
const PUT = {
  value: new Uint8Array(),
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
}

/** The machines of one service, their clients, and the invariants that the clients can observe. */
export class Deployment {
  readonly world: World
  readonly hosts: Host[] = []
  token = 'token-0'
  /** The acknowledged keys of each cluster, in the order in which the clusters began to serve. */
  readonly #acknowledged = new Map<string, string[]>()
  /** The keys with which the next cluster starts, or null if the operator has not requested one. */
  #next: readonly string[] | null = []
  /** The faults that this run enables. */
  readonly #faults: readonly [string, (host: Host, ms: number) => Promise<void>][]
  #writes = 0

  constructor(world: World) {
    this.world = world
    const faults = transientFaults(
      world,
      () => this.hosts,
      (host) => host.resume(),
    )
    this.#faults = Object.entries(faults).filter(() => world.random.chance(0.6))
  }

  /** The keys that the current cluster must contain. */
  get keys(): readonly string[] {
    return [...this.#acknowledged.values()].at(-1) ?? []
  }

  get leader(): Member | undefined {
    const members = this.hosts.flatMap(({ running }) => running ?? [])
    return members.find(({ node }) => node.status().role === 'leader')
  }

  addHosts(count: number): readonly Host[] {
    const first = this.hosts.length + 1
    const added = Array.from({ length: count }, (_, at) => new Host(this.world, `m${first + at}`))
    this.hosts.push(...added)
    return added
  }

  /** The bootstrap flags for the current machines. */
  flags(state: 'new' | 'existing' = 'new', hosts: readonly Host[] = this.hosts): BootstrapFlags {
    return {
      'initial-cluster': hosts.map(({ name, url }) => `${name}=${url}`).join(','),
      'initial-cluster-token': this.token,
      'initial-cluster-state': state,
    }
  }

  /** Records the operator's decision to replace the cluster with one that contains `keys`. */
  expectNewCluster(keys: readonly string[]): void {
    this.#next = keys
  }

  /** Runs `work` while clients write and faults occur. Resolves when the last fault has ended. */
  async underFaults(work: () => Promise<unknown>): Promise<void> {
    const { world } = this
    const { random } = world
    const active: Promise<void>[] = []
    const inject = (): void => {
      const [name, fault] = random.pick(this.#faults)
      const host = random.pick(this.hosts)
      world.record(`fault: ${name}`, host.name)
      active.push(fault(host, random.next() * MAX_FAULT_MS))
    }
    const repeat = async (maxMs: number, action: () => void): Promise<void> => {
      for (; world.hasFaults; await world.sleepUpTo(maxMs)) action()
    }
    world.hasFaults = true
    const loops = [repeat(1_500, () => world.spawn(this.write()))]
    if (this.#faults.length > 0) loops.push(repeat(3_000, inject))
    await work()
    await world.sleepUpTo(3_000)
    world.hasFaults = false
    await Promise.all([...loops, ...active])
  }

  /** Sends a write to a random ready member. Returns whether it was acknowledged. */
  async write(): Promise<boolean> {
    const { world } = this
    const hosts = this.hosts.filter(({ running }) => running !== null)
    if (hosts.length === 0) return false
    const { running, process } = world.random.pick(hosts)
    const { cluster, node } = running as Member
    const newest = [...this.#acknowledged.keys()].at(-1)
    const isReplaced = this.#acknowledged.has(cluster) && cluster !== newest
    const key = `key-${++this.#writes}`
    const command = encodeCommand({ type: 'put', request: { ...PUT, key: encoder.encode(key) } })
    // A proposal never settles if its process crashes.
    const proposed = node.propose(command).catch(() => null)
    const outcome = await Promise.race([proposed, world.clock.sleep(8_000)])
    if (!outcome || !process?.isAlive()) return false
    world.tally.acknowledged += 1
    world.record('acknowledged', `${key} by ${process.address} of ${cluster}`)
    if (isReplaced || (!this.#acknowledged.has(cluster) && this.#next === null))
      world.violated('one cluster', `both ${newest} and ${cluster} serve writes`)
    if (!this.#acknowledged.has(cluster)) {
      this.#acknowledged.set(cluster, [...(this.#next ?? [])])
      this.#next = null
    }
    this.#acknowledged.get(cluster)?.push(key)
    return true
  }

  /** Waits until the hosts are the voters of one working cluster, and checks their data. */
  async converge(hosts: readonly Host[] = this.hosts): Promise<void> {
    const { world } = this
    const wanted = hosts
      .map(({ url }) => url)
      .sort()
      .join()
    const hasConverged = ({ running }: Host): boolean => {
      if (running === null) return false
      const { membership, membershipIndex, commitIndex } = running.node.status()
      const { voters, peers } = membership
      const started = running.stateMachine.members().filter(({ id }) => voters.includes(id))
      const urls = peers
        .map(({ address }) => address)
        .sort()
        .join()
      return urls === wanted && started.length === hosts.length && membershipIndex <= commitIndex
    }
    await world.eventually(`the voters are running at ${wanted}`, () => hosts.every(hasConverged))
    await world.eventually('a write succeeds', () => this.write())
    const { keys } = this
    const count = keys.length
    for (const host of hosts) {
      await world.eventually(`${host.name} serves a read`, () =>
        host.running === null
          ? false
          : host.running.node.read().then(
              () => true,
              () => false,
            ),
      )
      const { stateMachine, cluster } = host.running as Member
      if (cluster !== [...this.#acknowledged.keys()].at(-1))
        world.violated('one cluster', `${host.name} serves reads from ${cluster}`)
      for (const key of keys.slice(0, count)) {
        const result = stateMachine.range({ key: encoder.encode(key) })
        if (result.type !== 'range' || result.count === 0)
          world.violated('no acknowledged write is lost', `${host.name} lacks ${key}`)
      }
      host.expectedExit = null
    }
    await world.eventually('the membership is stable', () => hosts.every(hasConverged))
  }
}
