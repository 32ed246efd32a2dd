/** The platform on which a simulated process runs the server's own assembly. */
import { createEtcdServices, type EtcdServerOptions } from '@coracle/etcd-api'
import { durableKvStateMachine, type KvResult } from '@coracle/kv-state-machine'
import type { RaftNode, StateFiles } from '@coracle/raft-core'
import * as server from '@coracle/server/startup'
import type { Process } from '../harness/process.ts'
import type { ClientPort } from './client-port.ts'
import { admitsDownload, peerClientOf, servePeers } from './peer-port.ts'

/** A member that has reported that it is ready to serve clients. */
export interface Member extends Pick<server.PeerRouteContext, 'stateMachine' | 'answerForwarded'> {
  /** The name that peers compare in their handshake. */
  readonly cluster: string
  readonly node: RaftNode<KvResult>
}

export interface Machine extends Pick<server.Platform, 'files' | 'openStorage' | 'log' | 'signal'> {
  readonly process: Process
  /** Opens the files of the key-value store. Returns null if the store is in memory. */
  openState(): StateFiles | null
  /** Called when the member begins to listen for clients, and with null when it stops. */
  onListen(port: ClientPort | null): void
  /** Called when the member begins to serve its peer port, which is after `onListen`. */
  onServePeers(download: () => Promise<boolean>): void
  onReady(member: Member): void
}

/** The flags that differ from their defaults. */
export type Flags = Partial<server.Settings>

let defaults: server.Settings | undefined

export function runServer(given: Flags, machine: Machine): Promise<void> {
  const { process, files } = machine
  // Parse only once, because parsing takes longer than the rest of a start.
  defaults ??= (server.parseCommandLine([], {}) as { settings: server.Settings }).settings
  const settings = { ...defaults, ...given }
  const isInitialized = server.isInitialized(settings['data-dir'], files)
  const platform: server.Platform = {
    ...machine,
    environment: process.environment,
    peerClient: peerClientOf(process),
    dns: { lookUpAddresses: (name) => process.lookUp(name), lookUpServices: async () => [] },
    serveClients: async (config, options) => serveClients(config, options, machine),
    openResources: (config) => openResources(config, machine),
  }
  return server.withRejoin(
    server.resolveConfig(settings, { isInitialized }),
    platform,
    async (flags) => server.runServer(flags, await server.loadIdentity(flags, files), platform),
  )
}

function serveClients(
  config: server.ServerConfig,
  options: EtcdServerOptions,
  machine: Machine,
): server.ClientApi {
  const auth = { ...options.auth, clientCertificates: true }
  // Slow request warnings would hide the warnings that the operator waits for.
  const services = createEtcdServices({ ...options, auth, slowRequests: undefined })
  const { peers } = options.node.status().membership
  machine.onListen({
    cluster: server.formatClusterName(config),
    id: config.member.nodeId,
    peerUrls: [...config.advertisePeerUrls, ...peers.map(({ address }) => address)],
    stateMachine: options.stateMachine,
    rpcs: services.rpcs,
  })
  return {
    // The public type of the services omits `endInitialSync`.
    ...(services as unknown as server.ClientApi),
    [Symbol.asyncDispose]() {
      machine.onListen(null)
      return services.close()
    },
  }
}

async function openResources(
  config: server.ServerConfig,
  machine: Machine,
): Promise<server.Resources> {
  const { process } = machine
  const cluster = server.formatClusterName(config)
  const storage = await machine.openStorage(config, { createIfMissing: false })
  const transport = process.transport(config.member.nodeId, cluster)
  const state = machine.openState()
  const stateMachine = state && durableKvStateMachine(state, { eventLoop: process.environment })
  let served: server.PeerRouteContext | undefined
  let stopServing: (() => void) | undefined
  return {
    storage,
    transport,
    ...(stateMachine && { stateMachine }),
    peers: {
      serve(context) {
        stopServing = servePeers(process, (served = context))
        machine.onServePeers(() => admitsDownload(context))
      },
    },
    onReady: () => machine.onReady({ ...(served as unknown as Member), cluster }),
    supervise: (serve) => serve(),
    async [Symbol.asyncDispose]() {
      stopServing?.()
      for (const part of [transport, stateMachine, storage]) await part?.[Symbol.asyncDispose]()
    },
  }
}
