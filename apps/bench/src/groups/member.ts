/**
 * One of three processes that run many Raft groups:
 *
 *     groups-member.js shared|separate GROUPS DIRECTORY POSITION ADDRESS...
 *
 * There are three addresses in total for shared adapters, and three per group for separate ones.
 * The preferred leader of a group is the process at position `group % 3`. The process prints a line
 * when its groups have started, and then responds to each input line with a JSON array of numbers:
 *
 * - `leaders`: the groups that it leads.
 * - `terms`: the term of each group.
 * - `spread`: nothing. It makes dragonboat transfer leadership, which Coracle does by priority.
 * - `propose SECONDS`: its throughput, with one proposal in flight in each group that it leads.
 */
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  bootstrapMembership,
  type Peer,
  type RaftNode,
  sharedTransport,
  startNode,
  type StartOptions,
  type StateMachine,
  type Transport,
} from '@coracle/raft-core'
import { levelStorage, sharedLevelStorage } from '@coracle/storage-level'
import { tcpTransport } from '@coracle/transport-tcp'

type Adapters = (group: number) => Omit<StartOptions<null>, 'stateMachine'>

const COMMAND = Buffer.alloc(256)
const IDS = ['0', '1', '2']

const [kind, count, location = '', id = '', ...addresses] = process.argv.slice(2)
const adapters = kind === 'shared' ? sharedAdapters() : separateAdapters
const nodes = await Promise.all(
  Array.from({ length: Number(count) }, (_, group) =>
    startNode({
      ...adapters(group),
      membership: bootstrapMembership(peersOf(group)),
      stateMachine: noOpMachine(),
      leaderPriority: IDS[group % IDS.length] === id ? 2 : 1,
    }),
  ),
)
console.log('ready')
for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify(await respond(line)))
process.exit()

async function respond(line: string): Promise<readonly number[]> {
  const [request, seconds] = line.split(' ')
  if (request === 'leaders') return nodes.flatMap((node, group) => (isLeader(node) ? group : []))
  if (request === 'terms') return nodes.map((node) => node.status().term)
  if (request === 'propose') return [await rate(nodes.filter(isLeader), Number(seconds))]
  return []
}

function isLeader(node: RaftNode): boolean {
  return node.status().role === 'leader'
}

/** Returns the proposals per second that were applied within the period. */
async function rate(leaders: readonly RaftNode[], seconds: number): Promise<number> {
  const began = performance.now()
  let applied = 0
  const over = new AbortController()
  const client = async (node: RaftNode): Promise<void> => {
    for (; !over.signal.aborted; applied++) await node.propose(COMMAND)
  }
  // On an overloaded machine, a proposal can time out. Its group then adds no further throughput.
  const clients = Promise.allSettled(leaders.map(client))
  await sleep(seconds * 1_000)
  const perSecond = (applied * 1_000) / (performance.now() - began)
  over.abort()
  const failures = (await clients).filter((outcome) => outcome.status === 'rejected')
  if (failures.length > 0)
    console.error(`${failures.length} proposals failed: ${String(failures[0]?.reason)}`)
  return perSecond
}

function sharedAdapters(): Adapters {
  const network = sharedTransport(transportOf(0))
  const disk = sharedLevelStorage({ location })
  return (group) => ({
    ...network.nodeOptions,
    transport: network.group(`group-${group}`),
    storage: disk.group(`group-${group}`),
  })
}

function separateAdapters(group: number): ReturnType<Adapters> {
  const storage = levelStorage({ location: join(location, `group-${group}`) })
  return { id, transport: transportOf(group), storage }
}

function peersOf(group: number): readonly Peer[] {
  const first = kind === 'shared' ? 0 : group * IDS.length
  return IDS.map((each, at) => ({ id: each, address: addresses[first + at] ?? '' }))
}

function transportOf(group: number): Transport {
  const [host = '', port] = peersOf(group)[Number(id)]?.address.split(':') ?? []
  return tcpTransport({ id, cluster: 'bench', listen: { host, port: Number(port) } })
}

function noOpMachine(): StateMachine<null> {
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(() => null),
    async *snapshot() {},
    async restore() {},
  }
}
