/** Connects the server's startup logic to a simulated process, as `runMember` does to a real one. */
import { createEtcdServices, type EtcdServices } from '@coracle/etcd-api'
import { type KvResult, type KvStateMachine, kvStateMachine } from '@coracle/kv-state-machine'
import { describeEvent, type RaftNode } from '@coracle/raft-core'
import * as server from '@coracle/server/startup'
import type { Process } from '../harness/process.ts'
import { servePeers } from './peer-port.ts'
import type { World } from './world.ts'

/** A member that has reported that it is ready to serve clients. */
export interface Member {
  /** The name that peers compare in their handshake. */
  readonly cluster: string
  readonly node: RaftNode<KvResult>
  readonly stateMachine: KvStateMachine
  readonly services: EtcdServices
}

export interface Platform {
  readonly world: World
  readonly process: Process
  readonly context: server.FirstStartContext
  readonly onReady: (member: Member) => void
}

/** The flags that differ from their defaults. */
export type Flags = Partial<server.Settings>

let defaults: server.Settings | undefined

export function runServer(given: Flags, platform: Platform): Promise<void> {
  const { context } = platform
  // Parse only once, because parsing takes longer than the rest of a start.
  defaults ??= (server.parseCommandLine([], {}) as { settings: server.Settings }).settings
  const settings = { ...defaults, ...given }
  const isInitialized = server.isInitialized(settings['data-dir'], context.files)
  const flags = server.resolveConfig(settings, { isInitialized })
  return server.withRejoin(flags, context, (each) => runMember(each, platform))
}

async function runMember(flags: server.ServerConfig, platform: Platform): Promise<void> {
  const { world, process, context } = platform
  const { environment, signal } = context
  const claimed = await server.loadIdentity(flags, context.files)
  const { config, address } = await server.prepareMember(flags, claimed, context)
  const cluster = server.formatClusterName(config)
  await using storage = await context.openStorage(config, { createIfMissing: false })
  await using transport = process.transport(config.member.nodeId, cluster)
  const stateMachine = kvStateMachine()
  const started = await server.startMemberNode<KvResult>(config, {
    context,
    address,
    storage,
    transport,
    stateMachine: stateMachine.cooperative(environment),
    trace: (event) => {
      if (/^(?:role|membership|snapshot|node|peer)-/.test(event.type))
        world.record(`event: ${event.type}`, `${config.name}: ${describeEvent(event)}`)
    },
  })
  await using node = started.node
  await using services = createEtcdServices({
    node,
    stateMachine,
    environment,
    cluster: { ...config.api.cluster, id: config.clusterId },
    member: config.member,
    electionTimeoutMs: config.electionMs,
    limits: { requestTimeoutMs: server.requestTimeoutMs(config) },
  })
  const identity = {
    clusterId: config.clusterId.toString(16),
    origin: config.origin,
    tokenHash: server.hashClusterToken(config.clusterToken),
  }
  using _ = servePeers(process, { ...identity, node, stateMachine, storage }, services)
  const ready = server.publishAfterBootstrap(started, config, { signal })
  const member = { cluster, node, stateMachine, services }
  world.spawn(ready.then((isReady) => isReady && platform.onReady(member)))
  if (address !== null) world.spawn(server.recordNewAddress({ node, ready }, config, context))
  await server.untilStopped(started, config, context)
}
