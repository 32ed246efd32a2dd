/**
 * A benchmark cluster member. Prints a line when ready, then runs a workload for each input line
 * `IN_FLIGHT SECONDS PACE`. The leader prints its throughput, and followers print 0.
 */
import { createInterface } from 'node:readline'
import { setImmediate as nextTask } from 'node:timers/promises'
import { startMember } from '@coracle/cluster'
import {
  bootstrapMembership,
  type RaftNode,
  startNode,
  type StateMachine,
  type Storage,
} from '@coracle/raft-core'
import { defineMachine, startReplica } from '@coracle/replica'
import { fileStorage } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { memoryStorage } from '@coracle/storage-memory'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'

interface Subject {
  readonly call: () => Promise<unknown>
  readonly status: () => { readonly role: string }
}

const PAYLOAD = 'x'.repeat(256)

const [kind = '', location = '', address = '', ...others] = process.argv.slice(2)
const security = kind === 'unencrypted' ? { insecure: true } : { secret: process.env['SECRET'] }
const options = { location, address, founders: [address, ...others], ...security }
const { call, status } = await (kind === 'replica' ? replica() : bareNode())
console.log('ready')
for await (const line of createInterface(process.stdin)) {
  const [inFlight, seconds, pace] = line.split(' ')
  // Issue each call from a separate event-loop task, as an HTTP server would.
  const paced = pace === 'apart' ? () => nextTask().then(call) : call
  console.log(status().role === 'leader' ? await rate(paced, Number(inFlight), Number(seconds)) : 0)
}
process.exit()

async function replica(): Promise<Subject> {
  const counter = defineMachine({
    initial: () => ({ bytes: 0 }),
    commands: { add: ({ state }, payload: string) => (state.bytes += payload.length) },
  })
  const started = await startReplica(counter, options)
  return { call: () => started.commands.add(PAYLOAD), status: () => started.status() }
}

async function bareNode(): Promise<Subject> {
  const command = Buffer.from(PAYLOAD)
  const bytes = Buffer.alloc(8)
  const stateMachine: StateMachine<number> = {
    durableIndex: 0,
    apply: (commands) =>
      commands.map(({ data }) => bytes.writeDoubleBE(bytes.readDoubleBE() + data.length)),
    async *snapshot() {
      yield Buffer.from(bytes)
    },
    async restore(chunks) {
      for await (const chunk of chunks) bytes.set(chunk)
    },
  }
  const node = kind.includes('+')
    ? await withAdapters(stateMachine)
    : (await startMember({ ...options, stateMachine })).node
  return { call: () => node.propose(command), status: () => node.status() }
}

/** Starts a node with the adapters named by `kind`, e.g. `level+tcp`, and waits for a leader. */
async function withAdapters(stateMachine: StateMachine<number>): Promise<RaftNode<number>> {
  const [host = '', port] = address.split(':')
  const createTransport = kind.endsWith('+grpc') ? grpcTransport : tcpTransport
  const peers = options.founders.toSorted().map((each) => ({ id: each, address: each }))
  const node = await startNode({
    id: address,
    membership: bootstrapMembership(peers),
    storage: createStorage(),
    transport: createTransport({
      id: address,
      cluster: 'bench',
      listen: { host, port: Number(port) },
    }),
    stateMachine,
  })
  await node.read()
  return node
}

function createStorage(): Storage {
  if (kind.startsWith('memory+')) return memoryStorage()
  return kind.startsWith('level+') ? levelStorage({ location }) : fileStorage({ location })
}

async function rate(request: Subject['call'], inFlight: number, seconds: number): Promise<number> {
  const start = performance.now()
  const over = AbortSignal.timeout(seconds * 1_000)
  let answered = 0
  const client = async (): Promise<void> => {
    for (; !over.aborted; answered++) await request()
  }
  await Promise.all(Array.from({ length: inFlight }, client))
  return (answered * 1_000) / (performance.now() - start)
}
