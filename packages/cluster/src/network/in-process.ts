import type { NodeId, Transport } from '@coracle/raft-core'
import type { Endpoint, Network } from './network.ts'

/**
 * Creates an in-process network for tests. Addresses are arbitrary strings. Injected transport
 * faults affect Raft messages only, not bootstrap, join or leave requests.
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

/** Creates a no-op network for a standalone member. */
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
