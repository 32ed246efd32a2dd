/**
 * Connection limits, derived from the limit of open files (`ulimit -n`). Each connection is a file
 * descriptor. Without a limit, clients could exhaust them, and a member that cannot open files fails.
 */
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'

export interface ConnectionLimits {
  /** Client connections, on all listen addresses together. */
  readonly clients: number
  /** Peer connections, on each listen address. */
  readonly peersPerAddress: number
}

/** Reserved for storage, logs, snapshots, requests to peers and metrics. Same number as in etcd. */
const RESERVED_FILES = 150
/** The default limit of the transports. */
const MAX_PEER_CONNECTIONS = 512

export function connectionLimits(
  { listenPeers }: Pick<ServerConfig, 'listenPeers'>,
  limit: number = openFilesLimit(),
): ConnectionLimits {
  const available = limit - RESERVED_FILES
  const peersPerAddress = Math.min(
    MAX_PEER_CONNECTIONS,
    Math.floor(available / 4 / listenPeers.length),
  )
  if (peersPerAddress < 1)
    throw new OperatorError(
      `the limit of open files is ${limit}, and a member needs more than ${RESERVED_FILES}: raise it with ulimit -n or LimitNOFILE`,
    )
  return { clients: available - peersPerAddress * listenPeers.length, peersPerAddress }
}

/** Node raises the soft limit to the hard limit at its start. Infinity if there is none. */
function openFilesLimit(): number {
  const limit = limitOnLinux() ?? limitInReport()
  return limit === 'unlimited' ? Infinity : Number(limit)
}

/** Null on other systems, and if /proc is not readable. */
function limitOnLinux(): string | null {
  try {
    return /^Max open files +(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? null
  } catch {
    return null
  }
}

/** Takes 20 ms, because the report describes the whole process. */
function limitInReport(): number | 'unlimited' {
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } }
  }
  return userLimits?.open_files?.soft ?? 'unlimited'
}

const LOG_INTERVAL_MS = 60_000

/** Rejects connections beyond `limit`, and logs the number of rejected ones once a minute. */
export function limitConnections(limit: number, log: Log): (socket: Socket) => boolean {
  let open = 0
  let rejected = 0
  let loggedAt = -Infinity
  return (socket) => {
    if (open < limit) {
      open += 1
      socket.once('close', () => (open -= 1))
      return true
    }
    rejected += 1
    if (performance.now() - loggedAt >= LOG_INTERVAL_MS) {
      log.warn(
        { open, rejected },
        'rejected client connections: the limit of open files is reached',
      )
      loggedAt = performance.now()
      rejected = 0
    }
    return false
  }
}
