import { type SharedTransport, sharedTransport, type Transport } from '@coracle/raft-core'
import { transportConformance } from '@coracle/raft-core/conformance'
import { test } from 'vitest'
import { memoryNetwork } from '../src/index.ts'

// Only the groups stop and restart here. Their processes stay connected.
transportConformance({
  reportsDown: true,
  test,
  floodMessages: 200,
  open: async () => {
    const network = memoryNetwork()
    const processes = new Map<string, SharedTransport>()
    const addresses = new Map<Transport, string>()
    return {
      transport(id) {
        const shared =
          processes.get(id) ??
          sharedTransport(network.transport(id), { id, maxQueuedBytes: 4 << 20 })
        processes.set(id, shared)
        const transport = shared.group('a group: ü/节点')
        addresses.set(transport, `memory:${id}`)
        return transport
      },
      address: (transport) => addresses.get(transport) ?? '',
      async [Symbol.asyncDispose]() {
        for (const shared of processes.values()) await shared.close()
      },
    }
  },
})
