import type { Transport } from '@coracle/raft-core'
import { transportConformance } from '@coracle/raft-core/conformance'
import { LONG } from '@coracle/tooling-vitest/long'
import { test } from 'vitest'
import { memoryNetwork } from '../src/index.ts'

transportConformance({
  reportsDown: true,
  test: (name, run) => test(name, /large batches|20 MiB/.test(name) ? LONG : {}, run),
  floodMessages: 2_000,
  open: async () => {
    const network = memoryNetwork({ maxQueuedMessages: 1_500 })
    const addresses = new Map<Transport, string>()
    return {
      transport(id, address = `memory:${id}`) {
        const transport = network.transport(id)
        addresses.set(transport, address)
        return transport
      },
      address: (transport) => addresses.get(transport) ?? '',
      [Symbol.asyncDispose]: () => Promise.resolve(),
    }
  },
})
