/** Failover between the IP addresses that an endpoint's host name resolves to. */
import type { LookupFunction } from 'node:net'
import { Lookups } from './lookups.ts'

/**
 * Tracks failed addresses instead of a list index, because DNS results can change or be reordered
 * between connections.
 */
export class Addresses {
  readonly #lookups: Lookups
  readonly #failed = new Set<string>()
  /** Addresses from the latest lookup that have not failed. */
  #remaining: readonly string[] = []
  /** The remaining addresses that were passed to the most recent socket. */
  #offered: readonly string[] = []

  constructor(lookups: Lookups = new Lookups()) {
    this.#lookups = lookups
  }

  get hasFailures(): boolean {
    return this.#failed.size > 0
  }

  /** The socket's DNS lookup hook. The socket tries the returned addresses until one connects. */
  readonly lookup: LookupFunction = (host, options, respond) => {
    this.#offered = []
    this.#lookups.find(host, options, (error, found) => {
      if (error) return respond(error, [])
      const untried = found.filter(({ address }) => !this.#failed.has(address))
      // If all have failed, this is the last attempt. Starting over could loop while DNS results change.
      const usable = untried.length > 0 ? untried : found
      const [first] = usable
      this.#remaining = untried.map(({ address }) => address)
      this.#offered = options.all ? this.#remaining : this.#remaining.slice(0, 1)
      if (options.all || first === undefined) respond(null, usable)
      else respond(null, first.address, first.family)
    })
  }

  /**
   * Returns a copy in which `address` has failed, or all addresses that the last socket tried if it
   * is undefined. Returns null if none remain.
   */
  without(address: string | undefined): Addresses | null {
    const failed = address === undefined ? this.#offered : [address]
    const rest = new Addresses(this.#lookups)
    for (const each of [...this.#failed, ...failed]) rest.#failed.add(each)
    rest.#remaining = this.#remaining.filter((each) => !rest.#failed.has(each))
    const { length } = rest.#remaining
    return length > 0 && length < this.#remaining.length ? rest : null
  }
}
