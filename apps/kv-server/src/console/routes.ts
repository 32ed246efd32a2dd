/** Serves the web UI and its API, from a member or from `coracle console`. */
import { setMaxListeners } from 'node:events'
import { toConsoleMetadata } from '@coracle/etcd-api/internal'
import type { EtcdClient } from '@coracle/etcd-client'
import { checkCaller, checkName, checkOrigin, readRequest } from './admission.ts'
import { Backups } from './backups.ts'
import { streamChanges } from './changes.ts'
import { sendFile } from './files.ts'
import type { ClusterClients } from './health/poll.ts'
import { IS_STARTING, isStarting } from './health/starting.ts'
import { JSON_TYPE, sendError, type Request, type Response, send } from './http.ts'
import { activity, writers } from './operations/activity.ts'
import { clusterOperations } from './operations/cluster.ts'
import { ConsoleError, toFailure, HTTP_STATUS } from './operations/failure.ts'
import { HISTORY_OPERATIONS } from './operations/history.ts'
import { KEY_OPERATIONS } from './operations/keys.ts'
import { LEASE_OPERATIONS } from './operations/leases.ts'
import type { Caller, Handlers } from './operations/operation.ts'
import { type Connect, tableChanges } from './operations/tables/changes.ts'
import { databases, enclosingDatabase } from './operations/tables/databases.ts'
import { TABLE_OPERATIONS } from './operations/tables/reads.ts'
import { usage } from './operations/usage.ts'
import { userOperations } from './operations/users.ts'

interface Target {
  readonly etcd: EtcdClient
  readonly connect: Connect
  /** The size limit for write requests that the console forwards to the cluster. */
  readonly maxRequestBytes: number
  /** Per-member clients. Required if the target may be an etcd cluster. */
  readonly clients?: ClusterClients
  /** The user that the `etcd` client authenticates as. */
  readonly user?: string | undefined
}

/**
 * Handles a request, and sends an error response on failure. `path` is relative to the console
 * root.
 */
export type Routes = (path: string, request: Request, response: Response) => void

const HEADERS = {
  'Content-Security-Policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'same-origin',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
}

export function consoleRoutes({ etcd, connect, maxRequestBytes, clients, user }: Target): Routes {
  const backups = new Backups()
  const handlers: Handlers = {
    ...userOperations(user),
    ...clusterOperations(clients),
    ...KEY_OPERATIONS,
    ...HISTORY_OPERATIONS,
    ...LEASE_OPERATIONS,
    ...TABLE_OPERATIONS,
    ...tableChanges(connect),
    databases,
    enclosingDatabase,
    usage,
    activity,
    writers,
    backup: (_request, caller) => backups.start(caller),
  }

  async function operate(name: string, request: Request, response: Response): Promise<void> {
    const caller = { etcd, options: toCallOptions(request, response) }
    checkOrigin(request)
    checkName(name)
    await checkCaller(name, caller)
    if (name === 'changes')
      return streamChanges(await readRequest(name, request, maxRequestBytes), caller, response)
    const body = await readRequest(name, request, maxRequestBytes)
    const result = await handlers[name](body as never, caller)
    send(response, { type: JSON_TYPE, body: JSON.stringify(result) })
  }

  async function explainStartup(error: unknown): Promise<never> {
    const { reason, message, outcome } = toFailure(error)
    if (reason !== 'unavailable' || !(await isStarting(etcd))) throw error
    throw new ConsoleError(reason, `This member ${IS_STARTING}. ${message}`, outcome)
  }

  async function serve(path: string, request: Request, response: Response): Promise<void> {
    if (path.startsWith('api/'))
      return operate(path.slice('api/'.length), request, response).catch(explainStartup)
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return sendError(response, 405, 'Method Not Allowed')
    if (path.startsWith('backup/')) return backups.download(path, response)
    return sendFile(path || 'index.html', request, response)
  }

  return (path, request, response) => {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value)
    serve(path.replace(/\?.*/, ''), request, response).catch((error: unknown) => {
      const failure = toFailure(error)
      if (response.headersSent) response.destroy()
      else
        send(response, {
          status: HTTP_STATUS[failure.reason],
          type: JSON_TYPE,
          body: JSON.stringify(failure),
        })
    })
  }
}

function toCallOptions(request: Request, response: Response): Caller['options'] {
  const token = request.headers['x-etcd-token']
  const gone = new AbortController()
  // Disable the listener limit, because many concurrent RPCs share this signal.
  setMaxListeners(0, gone.signal)
  if (response.destroyed) gone.abort()
  else response.once('close', () => gone.abort())
  return {
    signal: gone.signal,
    metadata: { ...toConsoleMetadata(request), ...(typeof token === 'string' ? { token } : {}) },
    waitForReady: false,
  }
}
