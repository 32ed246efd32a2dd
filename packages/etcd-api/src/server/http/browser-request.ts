/** Distinguishes browsers from other HTTP clients. */
import type { HttpRequest } from '@coracle/grpc-server'

/** Does not match `Mozilla`, which PowerShell and uptime monitors also send. */
const BROWSER_ENGINE = /\b(?:AppleWebKit|Gecko)\//

/**
 * Whether a web browser sent the request. Detection is reliable for POSTs and WebSocket handshakes.
 * A same-origin GET without TLS can go undetected if the browser lets scripts override
 * `User-Agent`.
 */
export function isBrowserRequest(request: Pick<HttpRequest, 'method' | 'headers'>): boolean {
  const { headers } = request
  // Node's fetch sends `Sec-Fetch-Mode` and `Accept-Language: *`, so neither identifies a browser.
  if ('sec-fetch-site' in headers || BROWSER_ENGINE.test(headers['user-agent'] ?? '')) return true
  if (headers.origin === undefined) return false
  // WebSocket libraries also send `Origin`, so use `Accept-Language` to detect browsers with a
  // custom user agent.
  return !isWebSocketHandshake(request) || (headers['accept-language'] ?? '*') !== '*'
}

/** Does not rely on `Upgrade`, which some proxies add to every request. */
export function isWebSocketHandshake({
  method,
  headers,
}: Pick<HttpRequest, 'method' | 'headers'>): boolean {
  return method === 'GET' && 'sec-websocket-key' in headers
}
