import type { Transport } from '@coracle/raft-core'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { expect, test } from 'vitest'
import type { ClusterOptions } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

test.each([
  ['TCP', tcpTransport],
  ['gRPC', grpcTransport],
])(
  'after a leader failure, pending proposals commit without waiting for the election timeout (%s)',
  async (_, open) => {
    const founders = await freeAddresses(3)
    const transports = new Map<string, Transport>()
    const transport: ClusterOptions['transport'] = (options) => {
      const opened = open(options)
      transports.set(options.id, opened)
      return opened
    }
    // Use a long tick interval. A shorter interval causes more peer requests, and their TLS
    // handshakes would overload a busy test machine.
    const members = await Promise.all(
      founders.map((address) =>
        startInRealTime({ address, founders, transport, secret: 's'.repeat(32), tickMs: 100 }),
      ),
    )
    const nodes = members.map(({ node }) => node)
    for (const node of nodes) await node.read()
    // Prevent election timeouts during the test.
    for (const node of nodes) await node.reconfigure({ electionTicks: 1_000 })
    const leader = nodes.find((node) => node.status().role === 'leader')!
    const survivors = nodes.filter((node) => node !== leader)

    const proposeEverywhere = () => survivors.map((node) => node.propose(COMMAND))
    const before = proposeEverywhere()
    await transports.get(leader.id)![Symbol.asyncDispose]()
    const applied = await Promise.all([...before, ...proposeEverywhere()])
    expect(applied.map(({ result }) => result).toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4])
  },
)
