import {
  bootstrapMembership,
  type NodeId,
  type RaftNode,
  startNode,
  type StateMachine,
  type Storage,
  wrapStorage,
} from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import type { Row } from './report.ts'

const COMMAND = new Uint8Array(256)
const SECONDS = 3

/** A cluster configuration with optional learners and an optional slow voter. */
interface Situation {
  readonly what: string
  readonly learners: readonly NodeId[]
  /** A voter whose disk writes are delayed by `writeMs`. */
  readonly slow: { readonly id: NodeId; readonly writeMs: number } | null
}

const SITUATIONS: readonly Situation[] = [
  { what: 'three nodes', learners: [], slow: null },
  { what: 'and two learners', learners: ['d', 'e'], slow: null },
  { what: 'one of them with a disk of 20 ms', learners: [], slow: { id: 'c', writeMs: 20 } },
]

/** Measures consensus overhead with in-memory storage and transport in a single process. */
export async function benchInProcess(progress: (what: string) => void): Promise<readonly Row[]> {
  const rows: Row[] = []
  for (const situation of SITUATIONS) rows.push(...(await measure(situation, progress)))
  return rows
}

async function measure(
  situation: Situation,
  progress: (what: string) => void,
): Promise<readonly Row[]> {
  const nodes = await startNodes(situation)
  try {
    const leader = await leaderOf(nodes)
    const rows: Row[] = []
    for (const inFlight of situation.what === 'three nodes' ? [1, 64, 1_000] : [64]) {
      const what = `proposals of 256 bytes, ${inFlight} in flight, ${situation.what}`
      progress(what)
      rows.push({ what, value: await rate(leader, inFlight), unit: '/s' })
    }
    return rows
  } finally {
    for (const node of nodes) await node[Symbol.asyncDispose]()
  }
}

export async function startNodes({
  learners,
  slow,
}: Omit<Situation, 'what'>): Promise<readonly RaftNode[]> {
  const network = memoryNetwork()
  const ids = ['a', 'b', 'c', ...learners]
  const peers = ids.map((id) => ({ id, address: '' }))
  const membership = { ...bootstrapMembership(peers), voters: ['a', 'b', 'c'], learners }
  return Promise.all(
    ids.map((id) => {
      const storage = memoryStorage()
      return startNode({
        id,
        membership,
        storage: id === slow?.id ? slowed(storage, slow.writeMs) : storage,
        transport: network.transport(id),
        stateMachine: tally(),
        tickMs: 50,
      })
    }),
  )
}

/**
 * Returns the leader, first transferring leadership away from the slow node so that it does not
 * skew the results.
 */
export async function leaderOf(nodes: readonly RaftNode[]): Promise<RaftNode> {
  await (nodes[0] as RaftNode).propose(COMMAND)
  const leader = nodes.find((node) => node.status().role === 'leader')
  if (leader === undefined) throw new Error('the leader was lost immediately')
  if (leader !== nodes[2]) return leader
  await leader.transferLeadership('a')
  await (nodes[0] as RaftNode).propose(COMMAND)
  return nodes[0] as RaftNode
}

function slowed(storage: Storage, writeMs: number): Storage {
  return wrapStorage(storage, {
    async append(batch) {
      await new Promise((resolve) => setTimeout(resolve, writeMs))
      await storage.append(batch)
    },
  })
}

/** A state machine that only counts commands, to keep its overhead negligible. */
function tally(): StateMachine<number> {
  let count = 0
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(() => (count += 1)),
    async *snapshot() {
      yield new TextEncoder().encode(String(count))
    },
    async restore() {
      throw new Error('no node of this benchmark needs a snapshot')
    },
  }
}

/** Measures proposals per second at the given concurrency, after a one-second warm-up. */
async function rate(leader: RaftNode, inFlight: number): Promise<number> {
  let answered = 0
  const over = new AbortController()
  const client = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await leader.propose(COMMAND)
      answered += 1
    }
  }
  const clients = Array.from({ length: inFlight }, client)
  await seconds(1)
  const before = answered
  const start = performance.now()
  await seconds(SECONDS)
  const perSecond = ((answered - before) * 1_000) / (performance.now() - start)
  over.abort()
  await Promise.all(clients)
  return perSecond
}

function seconds(count: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, count * 1_000))
}
