/**
 * Connection limits derived from the file descriptor limit (`ulimit -n`). They prevent clients from
 * exhausting the descriptors that the member needs to open files.
 */
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'

export interface ConnectionLimits {
  /** Maximum client connections across all listen addresses. */
  readonly clients: number
  /** Maximum peer connections per listen address. */
  readonly peersPerAddress: number
}

/**
 * File descriptors reserved for storage, logs, snapshots, peer requests and metrics. Matches etcd.
 */
const RESERVED_FILES = 150
/** The peer connection limit, equal to the transports' default. */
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

/**
 * Returns the file descriptor limit, or Infinity if unlimited. Node raises the soft limit to the
 * hard limit at startup.
 */
function openFilesLimit(): number {
  const limit = limitOnLinux() ?? limitInReport()
  return limit === 'unlimited' ? Infinity : Number(limit)
}

/** Reads the file descriptor limit from /proc. Returns null if /proc is unavailable. */
function limitOnLinux(): string | null {
  try {
    return /^Max open files +(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? null
  } catch {
    return null
  }
}

/**
 * Reads the file descriptor limit from Node's diagnostic report. This is only a fallback, because
 * generating the report takes 20 ms.
 */
function limitInReport(): number | 'unlimited' {
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } }
  }
  return userLimits?.open_files?.soft ?? 'unlimited'
}

const LOG_INTERVAL_MS = 60_000

/** Rejects connections over `limit`, and logs the rejection count at most once a minute. */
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
