import type { Entry } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/internal'
import type { VirtualDisk } from '@coracle/simulator/internal'
import { type AnyReplica, Host, type Program } from './host.ts'
import type { World } from './world.ts'

/** Manages the simulated hosts, and validates every membership entry that they write to disk. */
export class Fleet<Running extends AnyReplica> {
  hosts: readonly Host<Running>[]
  /**
   * The minimum allowed voter count. The fault injector lowers this limit before a member leaves or
   * shuts down gracefully.
   */
  minVoters: number
  readonly #world: World
  /** The initial voters, as recorded in the first log entry on each disk. */
  readonly #initialVoters = new Map<VirtualDisk, string>()

  constructor(world: World, program: Program<Running>) {
    const { founders, joiners } = world.plan
    this.#world = world
    this.minVoters = founders.length
    const persisted = (host: Host<Running>, entry: Entry): void =>
      this.#checkMembership(host, entry)
    // Give each address a DNS record, so that DNS faults affect it.
    for (const name of [...founders, ...joiners]) world.network.dns.records.set(name, () => [name])
    this.hosts = [...founders, ...joiners].map(
      (address) => new Host(world, address, { program, persisted }),
    )
  }

  get leader(): Host<Running> | undefined {
    return this.hosts.find(({ replica }) => replica?.status().role === 'leader')
  }

  /**
   * Resolves once all hosts are serving, stale members have been removed, and the original voter
   * count is restored.
   */
  waitUntilHealthy(): Promise<void> {
    return this.#world.eventually('the cluster is healthy', () =>
      this.hosts.every(({ replica }) => {
        const members = replica?.status().members ?? []
        return (
          members.filter(({ isVoter }) => isVoter).length === this.#world.plan.founders.length &&
          members.length === this.hosts.length &&
          members.every(({ id }) => this.hosts.some((host) => host.id === id))
        )
      }),
    )
  }

  #checkMembership(host: Host<Running>, { index, data }: Entry): void {
    const { voters } = decodeMembership(data)
    if (voters.length < this.minVoters)
      this.#world.violated('voters never shrink', `entry ${index} has ${voters.length} voters`)
    if (index !== 1) return
    const initialVoters = voters.join()
    this.#initialVoters.set(host.disk, initialVoters)
    const other = this.hosts.find(
      ({ disk }) => (this.#initialVoters.get(disk) ?? initialVoters) !== initialVoters,
    )
    if (other !== undefined)
      this.#world.violated(
        'one founding',
        `${host.address} and ${other.address} have different first entries`,
      )
  }
}
