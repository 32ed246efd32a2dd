/** The addresses behind the name of an endpoint. Each counts as an endpoint of its own. */
import dns from 'node:dns'
import type { LookupFunction } from 'node:net'

/**
 * Remembers which addresses have failed, and not a position in the list: a name is resolved for each
 * connection, and its addresses may change or come in another order.
 */
export class Addresses {
  readonly #failed = new Set<string>()
  /** What the latest lookup found, without those that have failed. */
  #remaining: readonly string[] = []
  /** What the latest socket was given to try. */
  #offered: readonly string[] = []

  get hasFailures(): boolean {
    return this.#failed.size > 0
  }

  /** For a socket, which by itself moves on to the next address until one accepts the connection. */
  readonly lookup: LookupFunction = (host, options, respond) => {
    this.#offered = []
    dns.lookup(host, { ...options, all: true }, (error, found) => {
      if (error) return respond(error, [])
      if (found.every(({ address }) => this.#failed.has(address))) this.#failed.clear()
      const usable = found.filter(({ address }) => !this.#failed.has(address))
      const [first] = usable
      this.#remaining = usable.map(({ address }) => address)
      this.#offered = options.all ? this.#remaining : this.#remaining.slice(0, 1)
      if (options.all || first === undefined) respond(null, usable)
      else respond(null, first.address, first.family)
    })
  }

  /** Gives up an address, or without one all that the latest socket has tried. False if none is left. */
  leave(address: string | undefined): boolean {
    const before = this.#remaining.length
    const failed = address === undefined ? this.#offered : [address]
    for (const each of failed) this.#failed.add(each)
    this.#remaining = this.#remaining.filter((each) => !this.#failed.has(each))
    return this.#remaining.length > 0 && this.#remaining.length < before
  }
}
