/** Runs a member until it is stopped, is removed from the cluster, or fails. */
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import { openAuditLog } from '../audit/audit-lines.ts'
import type { ServerConfig } from '../config/config.ts'
import { formatEndpoint } from '../config/urls.ts'
import { loggedDiskSpace } from '../data-dir/disk-space.ts'
import { localFiles } from '../data-dir/files.ts'
import { claimDirectory, RemovedError } from '../data-dir/identity.ts'
import { logWarnings } from '../log-warnings.ts'
import { systemDns } from '../discovery/dns.ts'
import { connectionLimits, limitConnections } from '../listen/connection-limits.ts'
import { withHealthSocket } from '../listen/health-socket.ts'
import { openTransport } from '../listen/peers.ts'
import { howToChangePort } from '../listen/port-advice.ts'
import { clearSockets } from '../listen/unix-sockets.ts'
import { warnOfOpenPort } from '../peers/access.ts'
import { RejoinError } from '../peers/bootstrap-gate.ts'
import { type PeerServer, peerServer } from '../peers/peer-server.ts'
import { openSecurity, type Security } from '../tls/security.ts'
import { type Resources, runServer } from './assembly.ts'
import { type DiskFaults, diskFaults } from './disk-faults.ts'
import { firstSteps } from './first-steps.ts'
import { forceNewCluster } from './force-new-cluster.ts'
import { tuningGarbageCollection } from './garbage-collection.ts'
import { withRejoin } from './lifecycle.ts'
import { howToReplace } from './replacement.ts'
import { systemPlatform } from './server.ts'
import { openServiceManager, type ServiceManager } from './service-manager.ts'
import { openState } from './state.ts'
import { openStorage } from './storage.ts'

const OK = 0
const FAILED = 1

export interface RunOptions {
  readonly log: Log
  /** Prints hints on a terminal. */
  readonly printHint: (text: string) => void
  /** Warnings from parsing the command line. */
  readonly warnings: readonly string[]
}

/** Runs a member and returns the process exit code. On failure, the error is logged last. */
export async function runMember(
  config: ServerConfig,
  { log, printHint, warnings }: RunOptions,
): Promise<number> {
  // Install the signal handlers before logging anything. A process supervisor may send a signal as
  // soon as the first log line appears.
  const faults = diskFaults(config, log, stopSignal(log))
  const { stop } = faults
  const stopped = (): number => {
    const failure = faults.failure()
    if (failure === null) log.info('stopped')
    else log.fatal(failure)
    return failure === null ? OK : FAILED
  }
  for (const warning of warnings) log.warn(warning)
  const manager = await openServiceManager(log)
  try {
    const run = (flags: ServerConfig): Promise<void> =>
      runUntil(faults, withHealthSocket(flags), { log, printHint, manager })
    await withRejoin(config, { files: localFiles, log }, run)
    return stopped()
  } catch (error) {
    if (faults.failure() !== null || (stop.aborted && error === stop.reason)) return stopped()
    if (error instanceof RemovedError) {
      // As in etcd, exit with code 0 so that a removed member is not restarted. Notify systemd
      // first, because it treats an exit before the readiness notification as a failure.
      manager.ready()
      log.warn(error.message)
      log.warn({ 'data-dir': config.dataDir }, 'data-dir used by this member must be removed')
      return OK
    }
    log.fatal(explain(error) + howToChangePort(error, config) + (await howToReplace(config, error)))
    return FAILED
  }
}

/**
 * Returns an AbortSignal that fires on SIGTERM or SIGINT, or when the parent process disconnects. A
 * second SIGTERM or SIGINT exits the process immediately.
 */
function stopSignal(log: Log): AbortSignal {
  const controller = new AbortController()
  const stop = (signal: string): void => {
    const isSecond = controller.signal.aborted
    log.info(
      { signal },
      isSecond ? 'received second signal; exiting immediately' : 'received signal; shutting down',
    )
    if (isSecond) process.exit(FAILED)
    controller.abort()
  }
  process.on('SIGTERM', stop).on('SIGINT', stop)
  // Also stop if the parent has already exited. In that case `process.connected` is false, but
  // `process.send` is still defined.
  if (process.connected) process.on('disconnect', () => stop('disconnect'))
  else if (process.send !== undefined) stop('disconnect')
  return controller.signal
}

interface Reporters extends Pick<RunOptions, 'log' | 'printHint'> {
  readonly manager: ServiceManager
}

async function runUntil(
  faults: DiskFaults,
  flags: ServerConfig,
  reporters: Reporters,
): Promise<void> {
  const { log } = reporters
  await using audit = await openAuditLog(flags, log)
  const claimed = await claimDirectory(flags, log)
  using security = await openSecurity(flags, log)
  using peers = peerServer()
  await runServer(flags, claimed, {
    ...systemPlatform(security),
    dns: systemDns(),
    openStorage,
    log,
    signal: faults.stop,
    async openResources(config) {
      if (flags.forceNewCluster && claimed !== null) await forceNewCluster(config, log)
      return { ...(await openResources(config, faults, { ...reporters, security, peers })), audit }
    },
  })
}

async function openResources(
  config: ServerConfig,
  { stop, onFault }: DiskFaults,
  parts: Reporters & { readonly security: Security; readonly peers: PeerServer },
): Promise<Resources> {
  const { log, printHint, manager, security, peers } = parts
  await clearSockets(config)
  const limits = connectionLimits(config)
  const space = loggedDiskSpace(config.dataDir, log, stop)
  const state = openState(config, { waitForSpace: space, onFault })
  const { stateMachine } = state
  // Report background errors from the Raft storage. Foreground write errors already stop the node.
  const onError = (error: Error, { isFatal }: { readonly isFatal: boolean }): void =>
    stateMachine.disk?.report({ kind: 'write', file: null, error, isFatal })
  const storage = await openStorage(config, {
    waitForSpace: space,
    onError,
    onWarning: logWarnings(log),
  })
  const transport = await openTransport(config, {
    log,
    security,
    maxConnections: limits.peersPerAddress,
    onHttp: (socket) => peers.accept(socket),
  })
  security.renewPeers(transport)
  return {
    storage,
    transport,
    stateMachine,
    security,
    peers,
    admit: limitConnections(limits.clients, log),
    defragment: () => storage.defragment(),
    isDiskFull: space.isFull,
    onReady() {
      manager.ready()
      printHint(firstSteps(config))
    },
    async supervise(serve) {
      let isRejoining = false
      try {
        logStart(config, log)
        using _ = warnOfOpenPort(config, stateMachine, log)
        await tuningGarbageCollection(serve)
      } catch (error) {
        isRejoining = error instanceof RejoinError
        throw error
      } finally {
        if (!isRejoining) manager.stopping()
        space[Symbol.dispose]()
      }
    },
    async [Symbol.asyncDispose]() {
      await peers.drain()
      await transport[Symbol.asyncDispose]()
      await state[Symbol.asyncDispose]()
      await storage[Symbol.asyncDispose]()
    },
  }
}

function logStart(config: ServerConfig, log: Log): void {
  log.info(
    {
      name: config.name,
      'data-dir': config.dataDir,
      'member-id': config.member.nodeId,
      'cluster-id': config.clusterId.toString(16),
      'listen-client': config.listenClients.map(formatEndpoint),
      'listen-peer': config.listenPeers.map(formatEndpoint),
      'peer-transport': config.peerTransport,
      'leader-priority': config.leaderPriority,
      'initial-members': config.initialMembers.map(({ name, nodeId }) => `${name}=${nodeId}`),
    },
    'started member',
  )
}
