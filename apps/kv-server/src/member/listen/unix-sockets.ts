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
 * Deletes stale Unix socket files. A socket is stale if connecting to it is refused. Unlike etcd,
 * never deletes a regular file or a socket that is in use.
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

/**
 * Whether a process is listening on the socket. Errors other than ECONNREFUSED return true, because
 * the listener may just be busy.
 */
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
