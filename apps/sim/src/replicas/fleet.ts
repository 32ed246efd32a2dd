import type { Entry } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/codec'
import type { VirtualDisk } from '@coracle/simulator/world'
import { type AnyReplica, Host, type Program } from './host.ts'
import { Requests } from './requests.ts'
import type { World } from './world.ts'

/** All hosts, and the properties of the memberships on their disks. */
export class Fleet<Running extends AnyReplica> {
  readonly requests: Requests
  hosts: readonly Host<Running>[]
  /** Only a member that leaves or closes may reduce the number of voters. */
  minVoters: number
  readonly #world: World
  /** The voters in the first entry of each disk. */
  readonly #foundings = new Map<VirtualDisk, string>()

  constructor(world: World, program: Program<Running>) {
    const { founders, joiners } = world.plan
    this.#world = world
    this.requests = new Requests(world)
    this.minVoters = founders.length
    const { requests } = this
    const persisted = (host: Host<Running>, entry: Entry): void =>
      this.#checkMembership(host, entry)
    this.hosts = [...founders, ...joiners].map(
      (address) => new Host(address, { world, program, requests, persisted }),
    )
  }

  get leader(): Host<Running> | undefined {
    return this.hosts.find(({ replica }) => replica?.status().role === 'leader')
  }

  /** Resolves when all hosts serve, they alone are the members, and no voter is missing. */
  whole(): Promise<void> {
    return this.#world.eventually('the cluster is whole', () =>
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
    const founding = voters.join()
    this.#foundings.set(host.disk, founding)
    const other = this.hosts.find(
      ({ disk }) => (this.#foundings.get(disk) ?? founding) !== founding,
    )
    if (other !== undefined)
      this.#world.violated(
        'one founding',
        `${host.address} and ${other.address} have different first entries`,
      )
  }
}
