/** Runs the transport suite on a group of each network transport. Stopping a group stops its process. */
import { sharedTransport, type Transport, wrapTransport } from '@coracle/raft-core'
import { transportConformance } from '@coracle/raft-core/conformance'
import { type Listening, parseAddress } from '@coracle/raft-core/transport'
import { freeAddresses } from '@coracle/tooling-test-support'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { beforeAll, describe, test } from 'vitest'

// The suite sends to an invalid address.
beforeAll(() => captureWarnings(/cannot connect to node b/)[Symbol.dispose])

function toListening(address: string): Listening {
  const { secure: _secure, ...place } = parseAddress(address)!
  return place
}

describe.each([tcpTransport, grpcTransport])('%o', (open) => {
  transportConformance({
    test,
    reportsDown: true,
    floodMessages: 200,
    vacantAddress: async () => (await freeAddresses(1))[0]!,
    open: async () => {
      const addresses = new Map<Transport, () => string>()
      return {
        transport(id, address) {
          const listen = address?.split(',').map(toListening) ?? { host: '127.0.0.1', port: 0 }
          const inner = open({ id, cluster: 'test', listen })
          const shared = sharedTransport(inner, { maxQueuedBytes: 4 << 20 })
          const transport = wrapTransport(shared.group('room-7'), {
            [Symbol.asyncDispose]: shared.close,
          })
          addresses.set(transport, () => inner.address())
          return transport
        },
        address: (transport) => addresses.get(transport)!(),
        async [Symbol.asyncDispose]() {},
      }
    },
  })
})
