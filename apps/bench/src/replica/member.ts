/**
 * A benchmark cluster member. Prints a line when ready, then runs a workload for each input line
 * `IN_FLIGHT SECONDS PACE VALUE_BYTES [COUNT]`. The leader prints its throughput, and followers print 0.
 */
import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline'
import { setImmediate as nextTask } from 'node:timers/promises'
import { startMember } from '@coracle/cluster'
import { encodeCommand, kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import {
  bootstrapMembership,
  type RaftNode,
  startNode,
  type StartNodeOptions,
  type StateMachine,
  type Storage,
} from '@coracle/raft-core'
import { defineMachine, startReplica } from '@coracle/replica'
import { fileStorage } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { memoryStorage } from '@coracle/storage-memory'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { dataSetOf } from '../store-data.ts'

interface Subject {
  readonly call: (valueBytes: number) => Promise<unknown>
  readonly status: () => { readonly role: string }
}

const PAYLOAD = 'x'.repeat(256)

const [kind = '', location = '', address = '', ...others] = process.argv.slice(2)
const security = kind === 'unencrypted' ? { insecure: true } : { secret: process.env['SECRET'] }
const options = { location, address, founders: [address, ...others], ...security }
const start = { replica, store, counter }[kind.split(':')[0] as string] ?? bareNode
const subject = await start()
console.log('ready')
for await (const line of createInterface(process.stdin)) {
  const [inFlight, seconds, pace, valueBytes, count = Infinity] = line.split(' ')
  const call = (): Promise<unknown> => subject.call(Number(valueBytes))
  // Issue each call from a separate event-loop task, as an HTTP server would.
  const paced = pace === 'apart' ? () => nextTask().then(call) : call
  const isLeader = subject.status().role === 'leader'
  const load = { inFlight: Number(inFlight), seconds: Number(seconds), count: Number(count) }
  console.log(isLeader ? await rate(paced, load) : 0)
}
process.exit()

async function replica(): Promise<Subject> {
  const machine = defineMachine({
    initial: () => ({ bytes: 0 }),
    commands: { add: ({ state }, payload: string) => (state.bytes += payload.length) },
  })
  const started = await startReplica(machine, options)
  return { call: () => started.commands.add(PAYLOAD), status: () => started.status() }
}

async function store(): Promise<Subject> {
  const kv = await startKvStore({ ...createAdapters(), stateMachine: kvStateMachine() })
  await kv.node.read()
  // LevelDB would compress repetitive values.
  const random = randomBytes(4 << 20)
  const pick = (count: number): number => Math.floor(Math.random() * count)
  async function call(valueBytes: number): Promise<void> {
    const { keys, compactEvery } = dataSetOf(valueBytes)
    const at = pick(random.length - valueBytes)
    const key = `/registry/things/${String(pick(keys)).padStart(10, '0')}`
    const { revision } = await kv.put(key, random.subarray(at, at + valueBytes))
    if (revision % compactEvery === 0)
      await kv.node.propose(encodeCommand({ type: 'compact', request: { revision } }))
  }
  return { call, status: () => kv.node.status() }
}

async function counter(): Promise<Subject> {
  const kv = await startKvStore(createAdapters())
  await kv.node.read()
  return { call: () => kv.add('counter', 1), status: () => kv.node.status() }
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

async function withAdapters(stateMachine: StateMachine<number>): Promise<RaftNode<number>> {
  const node = await startNode({ ...createAdapters(), stateMachine })
  await node.read()
  return node
}

/** Creates the adapters that `kind` names, e.g. `level+tcp`. */
function createAdapters(): Pick<
  StartNodeOptions<unknown>,
  'id' | 'membership' | 'storage' | 'transport'
> {
  const [host = '', port] = address.split(':')
  const createTransport = kind.endsWith('+grpc') ? grpcTransport : tcpTransport
  const peers = options.founders.toSorted().map((each) => ({ id: each, address: each }))
  return {
    id: address,
    membership: bootstrapMembership(peers),
    storage: createStorage(),
    transport: createTransport({
      id: address,
      cluster: 'bench',
      listen: { host, port: Number(port) },
    }),
  }
}

function createStorage(): Storage {
  if (kind.startsWith('memory+')) return memoryStorage()
  return kind.includes('level+') ? levelStorage({ location }) : fileStorage({ location })
}

async function rate(
  request: () => Promise<unknown>,
  { inFlight, seconds, count }: Record<'inFlight' | 'seconds' | 'count', number>,
): Promise<number> {
  const began = performance.now()
  const over = AbortSignal.timeout(seconds * 1_000)
  let started = 0
  const client = async (): Promise<void> => {
    while (!over.aborted && started < count) {
      started += 1
      await request()
    }
  }
  await Promise.all(Array.from({ length: inFlight }, client))
  return (started * 1_000) / (performance.now() - began)
}
