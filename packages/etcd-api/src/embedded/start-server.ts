/** A single-member cluster in the process, for tests and tools. */
import { encodeCommand, kvStateMachine, type KvResult } from '@coracle/kv-state-machine'
import {
  bootstrapMembership,
  type RaftNode,
  startNode,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { etcdMetrics } from '../metrics/etcd-metrics.ts'
import { clusterId, memberId, nodeIdOf } from '../protocol/ids.ts'
import { type EtcdServerOptions, type RunningEtcdServer, serveEtcd } from '../server.ts'

export interface StartServerOptions extends Pick<
  EtcdServerOptions,
  'environment' | 'limits' | 'corsOrigins' | 'hostWhitelist' | 'jsonGateway'
> {
  /**
   * The storage for the data. The caller disposes it after the server. Default: in memory, lost with
   * the server.
   */
  readonly storage?: Storage
  /** Addresses for other clients: `127.0.0.1:0` for any free port. Default: none. */
  readonly listen?: readonly string[]
}

/** Constant, so that the ids are the same when the storage is opened again. */
const PEER_URL = 'http://localhost:2380'
const TOKEN = 'etcd-cluster'

/** Publishes the client URLs for the member list. Resolves when a leader has committed them. */
async function publish(node: RaftNode<KvResult>, addresses: readonly string[]): Promise<void> {
  const clientUrls = addresses.map((address) =>
    address.startsWith('unix') ? address : `http://${address}`,
  )
  const request = { id: node.id, name: 'default', clientUrls }
  await node.propose(encodeCommand({ type: 'publish-member', request }))
}

/** A single voter needs no patience: it becomes the leader after 0.1 to 0.2 s. */
const TICKS = { tickMs: 10, heartbeatTicks: 1, electionTicks: 10 }

/**
 * Starts a single-member cluster and resolves when it has a leader. `server.client` calls it
 * directly; other etcd clients connect to `listen`.
 *
 * @example
 * await using server = await startServer()
 * await server.client.put('greeting', 'hello')
 * console.log((await server.client.get('greeting'))?.text)
 */
export async function startServer(options: StartServerOptions = {}): Promise<RunningEtcdServer> {
  const { storage: givenStorage, listen = [], ...others } = options
  const storage = givenStorage ?? memoryStorage()
  const id = memberId([PEER_URL], TOKEN)
  const metrics = etcdMetrics(others)
  const stateMachine = kvStateMachine()
  const { environment = systemEnvironment() } = others
  const disposables: AsyncDisposable[] = givenStorage === undefined ? [storage] : []
  const dispose = async (): Promise<void> => {
    for (const each of disposables) await each[Symbol.asyncDispose]()
  }
  try {
    const transport = memoryNetwork().transport(nodeIdOf(id))
    disposables.unshift(transport)
    const node: RaftNode<KvResult> = await startNode<KvResult>({
      id: nodeIdOf(id),
      membership: bootstrapMembership([{ id: nodeIdOf(id), address: PEER_URL }]),
      storage: metrics.measureStorage(storage),
      transport,
      stateMachine: stateMachine.cooperative(environment),
      trace: metrics.trace,
      ...TICKS,
      environment,
    })
    disposables.unshift(node)
    const server = await serveEtcd({
      ...others,
      node,
      stateMachine,
      metrics,
      cluster: { id: clusterId([id]) },
      member: { id },
      listen,
    })
    disposables.unshift(server)
    await publish(node, server.addresses)
    let disposed: Promise<void> | undefined
    const close = (): Promise<void> => (disposed ??= dispose())
    return { ...server, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    await dispose()
    throw error
  }
}
