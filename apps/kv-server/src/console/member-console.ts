/**
 * Serves a member's built-in console at `/console`. The code is loaded lazily on the first request.
 */
import type { EtcdServer } from '@coracle/etcd-api'
import { clientOver } from '@coracle/etcd-client/internal'
import { type OnHttp, sendError } from './http.ts'
import type { Connect } from './operations/tables/changes.ts'
import type { Routes } from './routes.ts'

const BASE = '/console/'

export function memberConsole(
  server: () => Promise<Pick<EtcdServer, 'client' | 'carrier'>>,
  maxRequestBytes: number,
): OnHttp {
  let routes: Promise<Routes> | undefined
  const load = async (): Promise<Routes> => {
    const { consoleRoutes } = await import('./routes.ts')
    const { client, carrier } = await server()
    const connect: Connect = (metadata) => clientOver(carrier, { metadata })
    return consoleRoutes({ etcd: client, connect, maxRequestBytes })
  }
  return (request, response) => {
    const { url = '' } = request
    if (`${url}/` === BASE) {
      // Use a relative redirect, in case a proxy serves the member under a path prefix.
      response.writeHead(302, { Location: `.${BASE}`, 'Content-Length': 0 }).end()
      return true
    }
    if (!url.startsWith(BASE)) return false
    routes ??= load()
    routes.then(
      (serve) => serve(url.slice(BASE.length), request, response),
      (error: unknown) => sendError(response, 500, `cannot load the console: ${String(error)}`),
    )
    return true
  }
}
