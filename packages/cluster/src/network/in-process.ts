import type { NodeId, Transport } from '@coracle/raft-core'
import type { Endpoint, Network } from './network.ts'

/**
 * A network of members in one process, for tests. Addresses are arbitrary names. Faults of the
 * transports affect the messages of Raft, not the requests to found, join and leave.
 *
 * @example
 * const network = inProcessNetwork(memoryNetwork())
 */
export function inProcessNetwork(transports: { transport(id: NodeId): Transport }): Network {
  const endpoints = new Map<string, Endpoint>()
  return {
    attach(endpoint) {
      if (endpoints.has(endpoint.address)) throw new Error(`${endpoint.address} is in use`)
      const transport = transports.transport(endpoint.id)
      endpoints.set(endpoint.address, endpoint)
      return {
        transport,
        request: (address, request) =>
          endpoints.get(address)?.reply(request) ?? Promise.reject(new Error('not running')),
        async [Symbol.asyncDispose]() {
          endpoints.delete(endpoint.address)
          await transport[Symbol.asyncDispose]()
        },
      }
    },
  }
}

/** The network of a member that runs alone. */
export function noNetwork(): Network {
  return inProcessNetwork({
    transport: () => ({
      async start() {},
      setPeers() {},
      send() {},
      sendSnapshot: () => Promise.reject(new Error('this member has no address')),
      async [Symbol.asyncDispose]() {},
    }),
  })
}
