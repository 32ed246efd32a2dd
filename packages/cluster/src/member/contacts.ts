import type { Peer } from '@coracle/raft-core'
import type { Port } from '../network/network.ts'
import type { Settings } from '../options.ts'
import {
  membersAmong,
  parseReply,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import type { Lifetime } from './lifetime.ts'

/** Sends requests to every address at which a member may run. */
export class Contacts {
  readonly #port: Port
  readonly #settings: Settings
  readonly #lifetime: Lifetime
  /** The members in the latest replies: the leader may be at none of the configured addresses. */
  #learned: readonly Peer[] = []
  #announced: readonly Peer[] = []

  constructor(port: Port, settings: Settings, lifetime: Lifetime) {
    this.#port = port
    this.#settings = settings
    this.#lifetime = lifetime
  }

  /** The last member that has announced itself is a contact, too. */
  heardFrom(member: Peer): void {
    this.#announced = [member]
  }

  /** Resolves when every request has a reply or has failed. */
  async broadcast(
    type: Request['type'],
    peer: Peer,
    members: readonly Peer[] = [],
  ): Promise<Replies> {
    const { name, address: own, founders, join } = this.#settings
    const request = JSON.stringify({ type, cluster: name, peer } satisfies Request)
    const resolved = await this.#lifetime.wait(() =>
      Promise.all(join.map((each) => this.#resolve(each))),
    )
    const known = [...members, ...this.#learned, ...this.#announced].map(({ address }) => address)
    const addresses = [...new Set([...founders, ...resolved.flat(), ...known])].filter(
      (each) => each !== own,
    )
    const replies = new Map(
      await this.#lifetime.wait(() => Promise.all(addresses.map((to) => this.#send(to, request)))),
    )
    const learned = membersAmong(replies).flatMap(({ membership }) => membership.peers)
    if (learned.length > 0) this.#learned = learned
    return replies
  }

  /** A name that does not resolve stays as it is: the request to it then reports the reason. */
  async #resolve(name: string): Promise<readonly string[]> {
    return (await this.#port.resolve?.(name).catch(() => null)) ?? [name]
  }

  async #send(address: string, request: string): Promise<readonly [string, Reply]> {
    try {
      return [address, parseReply(await this.#port.request(address, request))]
    } catch (error) {
      return [address, { state: 'unreachable', why: (error as Error).message }]
    }
  }
}
