/**
 * Removes stale Unix sockets left by a crashed process, so that this member can bind their paths.
 */
import { lstat, unlink } from 'node:fs/promises'
import { connect } from 'node:net'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'

type Listening = Pick<
  ServerConfig,
  'listenClients' | 'listenHttp' | 'listenMetrics' | 'listenPeers'
>

/**
 * Removes only sockets that refuse connections. etcd removes any file at the path, which can delete
 * a regular file or another process's live socket.
 */
export async function clearSockets(config: Listening): Promise<void> {
  const { listenClients, listenHttp, listenMetrics, listenPeers } = config
  for (const endpoint of [...listenPeers, ...listenClients, ...listenHttp, ...listenMetrics])
    if ('path' in endpoint) await clearSocket(endpoint.path)
}

async function clearSocket(path: string): Promise<void> {
  const found = await lstat(path).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT')) return null
    throw new OperatorError(`socket ${path} cannot be used: ${String(error)}`, { cause: error })
  })
  if (found === null) return
  if (!found.isSocket())
    throw new OperatorError(`socket ${path} cannot be created: the path exists and is not a socket`)
  if (await isServed(path))
    throw new OperatorError(`socket ${path} is already in use by another process`)
  await unlink(path).catch((cause: unknown) => {
    if (hasCode(cause, 'ENOENT')) return
    throw new OperatorError(`socket ${path} is stale and cannot be removed: ${String(cause)}`, {
      cause,
    })
  })
}

/** Only ECONNREFUSED means that no process listens. Other errors may come from a busy process. */
function isServed(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path })
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', (error) => resolve(!hasCode(error, 'ECONNREFUSED')))
  })
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code
}
