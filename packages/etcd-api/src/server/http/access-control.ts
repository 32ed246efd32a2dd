/** CORS and `Host` header checks for all client-facing HTTP listeners. */
import { isIP } from 'node:net'
import type { HttpRequest, HttpResponse } from '@coracle/grpc-server'
import { checkArray, checkString } from '@coracle/raft-core/checks'
import { isBrowserRequest } from './browser-request.ts'

export interface AccessOptions {
  /**
   * The origins that may call this server besides its own, such as `https://admin.example`, or `*`
   * for any. Browser requests from other origins are rejected with status 403. Default: none.
   */
  readonly corsOrigins?: readonly string[]
  /**
   * The host names that browsers may use to reach this server over plain HTTP, or `*` for any.
   * `localhost` and IP addresses are always allowed. Other names are rejected with status 421 to
   * prevent DNS rebinding. Non-browser clients are not affected. Default: none, unless
   * `corsOrigins` or `hostWhitelist` includes `*`.
   */
  readonly browserHosts?: readonly string[]
  /**
   * Allowed `Host` header values for requests without TLS, like etcd's `--host-whitelist`. Applies
   * to all HTTP clients and overrides `browserHosts`. Default: any (`*`).
   */
  readonly hostWhitelist?: readonly string[]
}

const ANY = '*'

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
  /** Whether the request or WebSocket upgrade passes the host and origin checks. */
  allows(request: HttpRequest): boolean
  /** Checks only the host name, for handlers that check the origin themselves. */
  allowsHost(request: HttpRequest): boolean
}

type Rejection = readonly [status: number, reason: string]
type Rule = (request: HttpRequest) => Rejection | null

export function checkAccessOptions(options: AccessOptions): void {
  for (const name of ['corsOrigins', 'browserHosts', 'hostWhitelist'] as const) {
    const entries = options[name] ?? []
    checkArray(name, entries)
    if (name === 'browserHosts') for (const host of entries) checkString(`each ${name} entry`, host)
  }
}

export function resolveBrowserHosts(options: AccessOptions): readonly string[] {
  const isOpen = [options.corsOrigins, options.hostWhitelist].some((list) => list?.includes(ANY))
  return options.browserHosts ?? (isOpen ? [ANY] : [])
}

export function accessControl(options: AccessOptions): AccessControl {
  const { corsOrigins = [] } = options
  const origins = corsOrigins.includes(ANY) ? null : new Set(corsOrigins)
  const checkHost = hostRule(options)
  const checkOrigin = originRule(origins)
  const findRejection: Rule = (request) => checkHost(request) ?? checkOrigin(request)
  return {
    allows: (request) => findRejection(request) === null,
    allowsHost: (request) => checkHost(request) === null,
    handled(request, response) {
      const [status, reason] = findRejection(request) ?? []
      if (status !== undefined) {
        response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8' })
        response.end(`${reason}; the request was not executed\n`)
        return true
      }
      const { origin } = request.headers
      const allowed = origins === null ? ANY : origin !== undefined && origins.has(origin) && origin
      if (allowed !== false) {
        response.setHeader('Access-Control-Allow-Origin', allowed)
        for (const [name, value] of Object.entries(CORS_HEADERS)) response.setHeader(name, value)
        if (allowed !== ANY) response.setHeader('Vary', 'Origin')
      }
      if (request.method !== 'OPTIONS') return false
      response.writeHead(200, { 'Content-Length': 0 }).end()
      return true
    },
  }
}

/**
 * Validates the `Host` header to prevent DNS rebinding. In that attack, a malicious site points its
 * own domain at this server, so that the browser treats requests as same-origin. TLS requests need
 * no check, because the certificate would not match that domain.
 */
function hostRule(options: AccessOptions): Rule {
  const { hostWhitelist, corsOrigins } = options
  const whitelist = setOrAny(hostWhitelist)
  const names = new Set(resolveBrowserHosts(options).map((name) => hostName(name).toLowerCase()))
  return (request) => {
    if (isEncrypted(request.socket)) return null
    const { origin } = request.headers
    const host = hostName(request.headers.host ?? '')
    const refusal = (list: string): Rejection => [
      421,
      `the host ${JSON.stringify(host)} is not in ${list}`,
    ]
    // As in etcd, the list has IPv6 addresses without brackets.
    if (whitelist !== null)
      return whitelist.has(withoutBrackets(host)) ? null : refusal('--host-whitelist')
    if (names.has(ANY) || !isBrowserRequest(request)) return null
    if (origin !== undefined && corsOrigins?.includes(origin) === true) return null
    return names.has(host) || bypassesDns(host) ? null : refusal('--browser-hosts (browserHosts)')
  }
}

/**
 * Rejects requests from origins that are not allowed. Merely omitting the CORS headers would not
 * stop them, because browsers send simple POSTs and WebSocket handshakes without a preflight
 * request.
 */
function originRule(origins: ReadonlySet<string> | null): Rule {
  return (request) => {
    const { origin } = request.headers
    if (origins === null || (origin !== undefined && origins.has(origin))) return null
    if (!isBrowserRequest(request) || !isCrossOrigin(request)) return null
    return [403, `the origin ${JSON.stringify(origin ?? null)} is not in --cors (corsOrigins)`]
  }
}

function isCrossOrigin({ method, headers, socket }: HttpRequest): boolean {
  const { origin, host, 'sec-fetch-site': site, 'sec-fetch-dest': destination } = headers
  // Allow links from other sites. Navigating to a page has no side effects, and the other site
  // cannot read the response.
  if (method === 'GET' && destination === 'document') return false
  // Prefer `Sec-Fetch-Site`, because proxies may rewrite `Host`. Browsers send it only over HTTPS
  // or to loopback addresses.
  if (site !== undefined) return site !== 'same-origin'
  if (origin === undefined || origin === `https://${host}`) return false
  return isEncrypted(socket) || origin !== `http://${host}`
}

/** Whether browsers resolve this host without DNS, which rules out DNS rebinding. */
function bypassesDns(host: string): boolean {
  return host === 'localhost' || isIP(withoutBrackets(host)) !== 0
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}

/**
 * Converts an allowlist to a set, or to null if it allows everything. As in etcd, an empty list
 * allows everything.
 */
function setOrAny(names: readonly string[] = []): ReadonlySet<string> | null {
  return names.length === 0 || names.includes(ANY) ? null : new Set(names)
}

function isEncrypted(socket: HttpRequest['socket'] = {}): boolean {
  return 'encrypted' in socket && socket.encrypted === true
}

function hostName(host: string): string {
  return host.replace(/:\d+$/, '')
}
