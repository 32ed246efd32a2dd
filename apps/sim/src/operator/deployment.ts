import type { ClusterOptions, Member } from '@coracle/cluster'
import { type Membership, RaftError } from '@coracle/raft-core'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { encodeWrite } from '../harness/sequence-machine.ts'
import { Host } from './host.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

/**
 * During a rollout, requests must complete within 4 election timeouts. A slower request is treated
 * as a loss of quorum.
 */
const CALL_TIMEOUTS = 4

/**
 * The hosts of one simulated cluster. Provides methods to start and stop hosts and to check cluster
 * invariants.
 */
export class Deployment {
  readonly name: string
  readonly world: World
  readonly invariants: Invariants<Host>
  hosts: Host[] = []
  /** Addresses of the initial members. If the list is empty, members use DNS discovery. */
  founders: readonly string[] = []
  /** The expected steady-state number of voters. */
  voters = 3
  /**
   * Timeouts for replacing and removing unresponsive members. Members read these options only at
   * startup.
   */
  policy: Pick<ClusterOptions, 'replaceAfterMs' | 'removeAfterMs'> = {}
  clusterId: number | null = null
  /** The highest sequence number issued so far. */
  lastSequence = 0
  #hostCount = 0

  constructor(name: string, world: World) {
    this.name = name
    this.world = world
    this.invariants = new Invariants(world, {
      hosts: () => this.hosts,
      leaderView: (host) =>
        host.member?.node.status().role === 'leader' && host.member.health().isReady
          ? host.view
          : null,
      write: (host, write) => host.write(write),
      read: (host) => host.read(),
    })
    world.network.dns.records.set(name, () => this.hosts.map(({ address }) => address))
  }

  get options(): ClusterOptions {
    const { founders, name, policy } = this
    return { ...policy, ...(founders.length > 0 ? { founders } : { join: name }) }
  }

  /** The latest membership known to any running member. */
  get membership(): Membership | undefined {
    const statuses = this.hosts.flatMap(({ member }) => member?.node.status() ?? [])
    return statuses.sort((a, b) => b.membershipIndex - a.membershipIndex)[0]?.membership
  }

  nextAddress(): string {
    this.#hostCount += 1
    return `${this.name}${String(this.#hostCount).padStart(2, '0')}`
  }

  /** Creates a host without adding it to the deployment. */
  createHost(address: string = this.nextAddress()): Host {
    return new Host(this.world, address)
  }

  addHosts(count: number): readonly Host[] {
    const added = Array.from({ length: count }, () => this.createHost())
    this.hosts.push(...added)
    return added
  }

  /** Shuts down and decommissions the hosts one at a time. */
  async retire(hosts: readonly Host[]): Promise<void> {
    for (const host of hosts) {
      await host.close()
      this.drop(host)
    }
  }

  drop(host: Host): void {
    host.crash()
    this.hosts = this.hosts.filter((each) => each !== host)
  }

  start(host: Host, options: ClusterOptions = this.options): void {
    host.start(options, (member) => this.#checkCluster(host, member))
  }

  /** Starts the hosts at about the same time, and resolves once they are all serving. */
  async startAll(hosts: readonly Host[]): Promise<void> {
    await this.launch(hosts)
    await this.world.eventually(`${hosts.map(({ address }) => address).join()} started`, () =>
      hosts.every(({ member }) => member !== null),
    )
  }

  async launch(hosts: readonly Host[]): Promise<void> {
    const { random } = this.world
    const spread = random.pick([0, 0.3])
    for (const host of random.shuffle(hosts)) {
      this.start(host)
      await this.world.sleepTimeouts(spread * random.next())
    }
  }

  /** Whether all hosts are ready and the cluster has the expected voters. */
  get isHealthy(): boolean {
    if (!this.hosts.every(({ member }) => member?.health().isReady)) return false
    const { voters = [], outgoing = [] } = this.membership ?? {}
    const voting = this.hosts.filter(({ member }) => voters.includes(member?.node.id ?? ''))
    const preferred = this.hosts.filter(({ address }) => this.founders.includes(address))
    return (
      outgoing.length === 0 &&
      voters.length === this.voters &&
      voting.length === this.voters &&
      preferred.every((host) => voting.includes(host))
    )
  }

  async waitUntilHealthy(): Promise<void> {
    const what = `${this.name} is healthy with ${this.voters} voters`
    await this.world.eventually(what, () => this.isHealthy)
  }

  /** Writes and reads at each host, and resolves with all applied writes. */
  async checkProgress(hosts?: readonly Host[]): Promise<readonly number[]> {
    const applied = await this.invariants.checkProgress(hosts)
    // A write with an unknown outcome may have taken a sequence number.
    this.lastSequence = applied.length
    return applied
  }

  /** Takes a backup at a random member, retrying while its state machine rejects snapshots. */
  async backUp(): Promise<readonly Uint8Array[]> {
    const { member } = this.world.random.pick(this.hosts)
    let chunks: Uint8Array[] = []
    const download = async (): Promise<void> => {
      chunks = []
      for await (const chunk of member?.backup() ?? []) chunks.push(chunk)
    }
    await this.world.eventually('a backup was taken', () => succeeds(download()))
    return chunks
  }

  /** Requests the next sequence number from a random member, retrying until it succeeds. */
  async call({ mustSucceed }: { readonly mustSucceed: boolean }): Promise<void> {
    await this.invariants.track(async (write) => {
      await this.#retry(encodeWrite(write), mustSucceed)
      return true
    })
  }

  async #retry(command: Uint8Array, mustSucceed: boolean): Promise<void> {
    const { world } = this
    const sinceMs = world.clock.now
    const sequence: { value?: number } = {}
    let attempt: Member<number> | null = null
    await world.eventually('a request succeeded', () => {
      if (sequence.value !== undefined) return true
      if (mustSucceed && world.clock.now - sinceMs > CALL_TIMEOUTS * ELECTION_MS + TICK_MS)
        world.violated('a rollout fails no call', `a request sent at ${sinceMs} ms got no response`)
      const serving = this.hosts.flatMap(({ member }) => member ?? [])
      const keepsWaiting = world.random.chance(0.7)
      if (serving.length === 0 || (keepsWaiting && attempt !== null && serving.includes(attempt)))
        return false
      attempt = world.random.pick(serving)
      world.spawn(
        attempt.node.propose(command).then(
          ({ result }) => (sequence.value = result),
          (error: unknown) => {
            if (!(error instanceof RaftError)) throw error
            attempt = null
          },
        ),
      )
      return false
    })
    if (sequence.value !== (this.lastSequence += 1))
      world.violated(
        'exact count',
        `${this.name} returned ${sequence.value}, expected ${this.lastSequence}`,
      )
  }

  /** Runs `steps` while a client keeps sending requests. */
  async rollOut(steps: () => Promise<void>): Promise<void> {
    const { world } = this
    const progress = { isOver: false }
    const load = async (): Promise<void> => {
      while (!progress.isOver) {
        await this.call({ mustSucceed: world.plan.loss === 0 })
        await world.sleepTimeouts(0.5)
      }
    }
    await Promise.all([load(), steps().then(() => (progress.isOver = true))])
  }

  /** Reports an invariant violation if any voter is not running. */
  checkVotersRunning(moment: string): void {
    if (this.world.plan.loss > 0) return
    const { voters = [], peers = [] } = this.membership ?? {}
    const absent = peers.find(
      ({ id }) => voters.includes(id) && !this.hosts.some(({ member }) => member?.node.id === id),
    )
    if (absent !== undefined)
      this.world.violated(
        'a rollout keeps the tolerance',
        `${absent.address} is down but still a voter ${moment}`,
      )
  }

  #checkCluster({ address }: Host, member: Member<number>): void {
    const { clusterId } = member.health()
    this.clusterId ??= clusterId
    if (clusterId !== null && clusterId !== this.clusterId)
      this.world.violated('one cluster', `${address} is not in cluster ${this.name}`)
  }
}
