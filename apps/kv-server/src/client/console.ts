/** `coracle console`. */
import { randomBytes, timingSafeEqual, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { etcdClient, type EtcdClientOptions } from '@coracle/etcd-client'
import { findCommonName } from '@coracle/grpc-server/internal'
import { stopSignal } from '../base/terminal/stop-signal.ts'
import { UsageError } from '../base/arguments/usage.ts'
import { toFailure } from '../console/operations/failure.ts'
import { sendError } from '../console/http.ts'
import type { Routes } from '../console/routes.ts'
import { ClusterClients } from '../console/health/poll.ts'
import type { ClientCommand } from './client-command.ts'
import { integerOption } from './flags.ts'
import { print } from './output.ts'

/** The maximum request size that etcd recommends. */
const MAX_REQUEST_BYTES = 10 << 20

export const consoleCommand: ClientCommand<{ readonly port: number }> = {
  description: 'Serves the web console locally for any Coracle or etcd cluster.',
  formats: [],
  options: [integerOption('port', 'port on 127.0.0.1').default(0, 'any free port')],
  isDiagnostic: () => true,
  async run({ clientOptions, flags }) {
    if (flags.port > 0xffff) throw new UsageError('--port must be at most 65535')
    await using clients = new ClusterClients(clientOptions)
    const etcd = clients.any
    // Fail early on a bad endpoint or certificate. Authentication errors are handled by the login
    // page.
    await etcd.status().catch((error: unknown) => {
      if (!['unauthenticated', 'denied'].includes(toFailure(error).reason)) throw error
    })
    const { consoleRoutes } = await import('../console/routes.ts')
    const routes = consoleRoutes({
      etcd,
      // If the user signed in through the browser, use their token instead of the command-line
      // credentials.
      connect: (metadata) =>
        etcdClient({ ...clientOptions, metadata, ...(metadata['token'] && { user: undefined }) }),
      clients,
      user: findUserName(clientOptions),
      maxRequestBytes: MAX_REQUEST_BYTES,
    })
    const base = `/${randomBytes(16).toString('hex')}/`
    const server = createServer(guarded(base, routes))
    await once(server.listen(flags.port, '127.0.0.1'), 'listening')
    const stopped = once(stopSignal(), 'abort')
    await print([
      `The console is at http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`,
      'Any local user who knows this URL has your cluster permissions. Ctrl-C stops it.',
    ])
    await stopped
    server.close().closeAllConnections()
  },
}

/**
 * Adds access checks to the console routes. The URL must start with the secret `base` path, which
 * keeps other local users out. The Host header must be localhost, which prevents DNS rebinding.
 */
function guarded(base: string, routes: Routes): RequestListener {
  return (request, response) => {
    const { url = '', headers } = request
    if (!/^(?:127\.0\.0\.1|localhost)(?::\d+)?$/.test(headers.host ?? ''))
      return sendError(
        response,
        421,
        'the console only accepts requests for 127.0.0.1 or localhost',
      )
    const given = Buffer.from(url).subarray(0, base.length)
    if (given.length < base.length || !timingSafeEqual(given, Buffer.from(base)))
      return sendError(response, 403, 'open the full URL printed by `coracle console`')
    routes(url.slice(base.length), request, response)
  }
}

function findUserName({ user, tls }: EtcdClientOptions): string | undefined {
  const cert = (typeof tls === 'function' ? tls() : tls)?.cert
  if (user !== undefined || cert === undefined) return user?.name
  return findCommonName(new X509Certificate(String(cert)).toLegacyObject())
}
