import type { Port } from '../network/network.ts'
import type { Settings } from '../options.ts'
import {
  formatRequest,
  parseReply,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import type { Lifetime } from './lifetime.ts'
import type { Presence } from './presence.ts'

/** A request. By default it is about this member, and meant for the cluster of this member. */
export type Question = Pick<Request, 'type' | 'clusterId'> &
  Partial<Pick<Request, 'peer' | 'absences' | 'claim'>>

export const PROBE: Question = { type: 'probe' }

/** Sends requests to addresses, and knows those that the options name. */
export class Contacts {
  readonly #port: Port
  readonly #settings: Settings
  readonly #lifetime: Lifetime
  readonly #presence: Presence
  /** The latest addresses of the names in `join`. */
  #resolved: readonly string[] = []

  constructor(port: Port, settings: Settings, lifetime: Lifetime, presence: Presence) {
    this.#port = port
    this.#settings = settings
    this.#lifetime = lifetime
    this.#presence = presence
  }

  /** The other founders, and the addresses of `join` as of the last `resolve`. */
  get named(): readonly string[] {
    return this.#others([...this.#settings.founders, ...this.#resolved])
  }

  async resolve(): Promise<void> {
    // A name that does not resolve stays as it is: the request to it then reports the reason.
    const resolve = async (name: string): Promise<readonly string[]> =>
      (await this.#port.resolve?.(name).catch(() => null)) ?? [name]
    const found = await this.#lifetime.wait(() => Promise.all(this.#settings.join.map(resolve)))
    this.#resolved = found.flat()
  }

  /** Resolves when every request has a reply or has failed, or earlier if the replies are enough. */
  broadcast(
    addresses: readonly string[],
    ask: (address: string) => Question,
    isEnough: (replies: Replies) => boolean = () => false,
  ): Promise<Replies> {
    const others = this.#others(addresses)
    const replies = new Map<string, Reply>()
    // In the order of the addresses, so that a message that lists them stays the same.
    const sorted = (): Replies =>
      new Map([...replies].sort(([a], [b]) => others.indexOf(a) - others.indexOf(b)))
    return this.#lifetime.wait(
      () =>
        new Promise((resolve, reject) => {
          const collect = async (address: string): Promise<void> => {
            replies.set(address, await this.send(address, ask(address)))
            if (isEnough(replies)) resolve(sorted())
          }
          Promise.all(others.map(collect)).then(() => resolve(sorted()), reject)
        }),
    )
  }

  /** Never rejects. */
  async send(address: string, question: Question): Promise<Reply> {
    const { name } = this.#settings
    const from = this.#presence.sender
    const { peer = { id: from.id, address: from.address } } = question
    const to = this.#mayBeAlias(address) ? undefined : address
    const clusterId = question.clusterId ?? from.clusterId
    try {
      const request = formatRequest({ ...question, cluster: name, clusterId, to, from, peer })
      const reply = parseReply(await this.#port.request(address, request))
      return reply.from?.process === from.process ? { state: 'self' } : reply
    } catch (error) {
      return { state: 'unreachable', why: (error as Error).message }
    }
  }

  /**
   * Any name of a member will do to join through it. Only among founders does an address say who is
   * meant, because their votes are counted by that list.
   */
  #mayBeAlias(address: string): boolean {
    const { founders, address: own } = this.#settings
    return founders.includes(address) ? !founders.includes(own) : this.#resolved.includes(address)
  }

  #others(addresses: readonly string[]): readonly string[] {
    return [...new Set(addresses)].filter((each) => each !== this.#settings.address && each !== '')
  }
}
