/** Counts calls by the clients' API version. */
import type { Registry } from 'prom-client'
import type { Call } from '../call/call.ts'
import { counters, type Sample } from './collect.ts'

/** Request counters for one client version. */
interface Requests {
  unary: number
  stream: number
}

export interface ClientRequests {
  /** Returns the counters for the caller's API version. */
  of(call: Call): Requests
}

/** etcd's label for clients that send no version, such as JSON clients. */
const UNKNOWN = 'unknown'
/**
 * Limits on the length and number of client version labels, to bound metric cardinality. Versions
 * that exceed them are reported as `unknown`.
 */
const MAX_CHARACTERS = 32
const MAX_VERSIONS = 100

export function clientRequests(registry: Registry): ClientRequests {
  const requests = new ByVersion()
  counters(
    registry,
    {
      name: 'etcd_server_client_requests_total',
      help: 'Calls by client API version.',
      labels: ['type', 'client_api_version'],
    },
    () => requests.samples(),
  )
  return requests
}

class ByVersion implements ClientRequests {
  readonly #all = new Map<string, Requests>()
  /** Caches the last lookup, because consecutive calls usually have the same version. */
  #version: string | null = null
  #requests: Requests = { unary: 0, stream: 0 }

  of(call: Call): Requests {
    const version = call.metadata('client-api-version') ?? UNKNOWN
    if (version !== this.#version) {
      this.#requests = this.#find(version)
      this.#version = version
    }
    return this.#requests
  }

  samples(): Sample[] {
    return [...this.#all].flatMap(([version, { unary, stream }]) => {
      const both: Sample[] = [
        [unary, 'unary', version],
        [stream, 'stream', version],
      ]
      return both.filter(([count]) => count > 0)
    })
  }

  #find(version: string): Requests {
    const found = this.#all.get(version)
    if (found !== undefined) return found
    const isOverLimit = version.length > MAX_CHARACTERS || this.#all.size >= MAX_VERSIONS
    if (isOverLimit && version !== UNKNOWN) return this.#find(UNKNOWN)
    const requests = { unary: 0, stream: 0 }
    this.#all.set(version, requests)
    return requests
  }
}
