import { encodeCommand } from '@coracle/kv-state-machine'
import { ownCommand } from '@coracle/kv-state-machine/internal'
import { Faults } from '../harness/faults.ts'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { setUpAccess } from './access.ts'
import { Clients } from './clients.ts'
import { Host, type HostObserver } from './host.ts'
import type { Flags, Member } from './member.ts'
import { MAX_MESSAGE_BYTES, type World } from './world.ts'

type BootstrapFlags = Required<Pick<Flags, `initial-cluster${'' | '-token' | '-state'}`>>

const PUT = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }
const NUMERIC_KEYS = { key: Buffer.from('0'), rangeEnd: Buffer.from(':') }

/** The machines of one service, and their clients. */
export class Deployment {
  readonly world: World
  readonly hosts: Host[] = []
  readonly invariants: Invariants<Host>
  token = 'token-0'
  readonly #clients: Clients
  readonly #faults: Faults<Host>
  /** The names of the clusters, in the order in which they began to serve. */
  readonly #clusters: string[] = []
  /** The writes with which the next cluster starts, or null if the operator has not requested one. */
  #next: readonly number[] | null = []

  constructor(world: World) {
    const hosts = (): readonly Host[] => this.hosts
    this.world = world
    this.invariants = new Invariants(world, {
      hosts,
      // The leader of a replaced cluster has no quorum, but needs a timeout to find that out.
      leaderView: ({ running }) => {
        if (running === null || running.cluster !== this.#clusters.at(-1)) return null
        const status = running.node.status()
        return status.role === 'leader' ? { ...status, clusterId: running.cluster } : null
      },
      write: ({ running }, write) => succeeds(running?.node.propose(encodeWrite(write))),
      read: async ({ running }) => running && (await readAll(running)),
    })
    this.#clients = new Clients(world, this.hosts)
    this.#faults = new Faults(world, {
      hosts,
      start: (host) => host.resume(),
      maxTimeouts: 6,
      extra: { shutdown: async (host) => host.shutDown() },
    })
  }

  get leader(): Member | undefined {
    const members = this.hosts.flatMap(({ running }) => running ?? [])
    return members.find(({ node }) => node.status().role === 'leader')
  }

  addHosts(count: number): readonly Host[] {
    const first = this.hosts.length + 1
    const observer: HostObserver = {
      onListen: (host, port) => this.#clients.onListen(host, port),
      onServePeers: (port, download) => this.#clients.onServePeers(port, download),
      onReady: (member) => this.#checkCluster(member),
    }
    const added = Array.from(
      { length: count },
      (_, at) => new Host(this.world, `m${first + at}`, observer),
    )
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

  /** Records the operator's decision to replace the cluster with one that contains `writes`. */
  expectNewCluster(writes: readonly number[]): void {
    this.#next = writes
  }

  /** Runs `work` while clients write and faults occur. Resolves when the last fault has ended. */
  async underFaults(work: () => Promise<unknown>): Promise<void> {
    const { world } = this
    world.hasFaults = true
    world.spawn(this.#clients.changeAccess())
    await this.invariants.underLoad(() =>
      this.#faults.during(async () => {
        await work()
        await world.sleepUpTo(3_000)
        world.hasFaults = false
      }, 1.5),
    )
  }

  /** Sends a write to a random machine. Returns whether it was acknowledged. */
  write(): Promise<boolean> {
    return this.invariants.write(this.world.random.pick(this.hosts))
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
    await this.invariants.checkProgress(hosts)
    const { port } = world.random.pick(hosts)
    if (port !== null) await setUpAccess(port)
    for (const host of hosts) host.expectedExit = null
    await world.eventually('the membership is stable', () => hosts.every(hasConverged))
  }

  /**
   * Unlike the libraries, the server never starts a second cluster because of a partition. The old
   * cluster may serve until the one that the operator requested is ready.
   */
  #checkCluster({ cluster }: Member): void {
    if (this.#clusters.includes(cluster)) return
    if (this.#next === null)
      this.world.violated('one cluster', `${cluster} serves after ${this.#clusters.at(-1)}`)
    else this.invariants.confirmLoss(this.#next)
    this.#clusters.push(cluster)
    this.#next = null
  }
}

/** Bypasses authorization. Some writes exceed the transport's limit, so the node must reject them. */
function encodeWrite(write: number): Uint8Array {
  const value = new Uint8Array(write % 16 === 0 ? MAX_MESSAGE_BYTES : 0)
  const request = { ...PUT, key: Buffer.from(`${write}`), value }
  return ownCommand(encodeCommand({ type: 'put', request }))
}

async function readAll({ node, stateMachine }: Member): Promise<readonly number[] | null> {
  if (!(await succeeds(node.read()))) return null
  const result = stateMachine.range(NUMERIC_KEYS)
  if (result.type !== 'range') return null
  return result.kvs
    .toSorted((a, b) => a.createRevision - b.createRevision)
    .map(({ key }) => Number(Buffer.from(key).toString()))
}
