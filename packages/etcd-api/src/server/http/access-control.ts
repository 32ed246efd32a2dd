/** Access control for HTTP: cross-origin requests (CORS) and the host whitelist. */
import type { HttpRequest, HttpResponse } from '@coracle/grpc-server'

export interface AccessOptions {
  /** Origins that may read responses, as etcd's `--cors`. Default: any (`*`). */
  readonly corsOrigins?: readonly string[]
  /**
   * Accepted names in the `Host` header of requests without TLS, as etcd's `--host-whitelist`.
   * Default: any (`*`).
   */
  readonly hostWhitelist?: readonly string[]
}

const CORS_HEADERS = {
  'Access-Control-Allow-Methods': 'POST, GET, OPTIONS, PUT, DELETE',
  'Access-Control-Allow-Headers': 'accept, content-type, authorization',
}

export interface AccessControl {
  /**
   * Returns true if the request needs no further handling: it was a preflight request, or it was
   * rejected.
   */
  handled(request: HttpRequest, response: HttpResponse): boolean
  /** Whether the request may be served, or its WebSocket opened. If not, it must be rejected. */
  allows(request: HttpRequest): boolean
}

type Refusal = readonly [status: number, reason: string]

/**
 * DNS rebinding: a web page can let its own host name resolve to this server, and then counts as
 * same-origin. Only the `Host` header reveals this, or with TLS the certificate, which is not valid
 * for that name.
 *
 * Browsers hide responses from pages of other origins, but not the messages of a WebSocket: those the
 * server must refuse.
 */
export function accessControl(options: AccessOptions): AccessControl {
  const origins = setOrAny(options.corsOrigins)
  const hosts = setOrAny(options.hostWhitelist)
  const findRefusal = ({ headers, socket }: HttpRequest): Refusal | null => {
    const { origin, upgrade = '' } = headers
    const host = hostName(headers.host ?? '')
    if (hosts !== null && !isEncrypted(socket) && !hosts.has(host))
      return [421, `the host ${JSON.stringify(host)} is not in --host-whitelist`]
    if (origins === null || origin === undefined || origins.has(origin)) return null
    if (upgrade.toLowerCase() !== 'websocket') return null
    return [403, `the origin ${JSON.stringify(origin)} is not in --cors`]
  }
  return {
    allows: (request) => findRefusal(request) === null,
    handled(request, response) {
      const [status, reason] = findRefusal(request) ?? []
      if (status !== undefined) {
        response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8' })
        response.end(`${reason}\n`)
        return true
      }
      const { origin } = request.headers
      const allowed = origins === null ? '*' : origin !== undefined && origins.has(origin) && origin
      if (allowed !== false) {
        response.setHeader('Access-Control-Allow-Origin', allowed)
        for (const [name, value] of Object.entries(CORS_HEADERS)) response.setHeader(name, value)
        if (allowed !== '*') response.setHeader('Vary', 'Origin')
      }
      if (request.method !== 'OPTIONS') return false
      response.writeHead(200, { 'Content-Length': 0 }).end()
      return true
    },
  }
}

/** Null if the list allows any name. As in etcd, an empty list does. */
function setOrAny(names: readonly string[] = []): ReadonlySet<string> | null {
  return names.length === 0 || names.includes('*') ? null : new Set(names)
}

function isEncrypted(socket: HttpRequest['socket'] = {}): boolean {
  return 'encrypted' in socket && socket.encrypted === true
}

function hostName(host: string): string {
  return host.replace(/:\d+$/, '')
}
