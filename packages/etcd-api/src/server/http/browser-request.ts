/** Distinguishes browsers from other HTTP clients. */
import type { HttpRequest } from '@coracle/grpc-server'

/**
 * Matches a browser's `User-Agent` by its rendering engine. Matching `Mozilla` would not work,
 * because PowerShell and uptime monitors send it too.
 */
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
  // An `Origin` header normally indicates a browser, but WebSocket libraries send it too. For
  // WebSockets, also require a real `Accept-Language` header.
  return !isWebSocketHandshake(request) || (headers['accept-language'] ?? '*') !== '*'
}

/**
 * Detects a WebSocket handshake by its `Sec-WebSocket-Key` header. The `Upgrade` header is
 * unreliable, because some proxies add it to every request.
 */
function isWebSocketHandshake({
  method,
  headers,
}: Pick<HttpRequest, 'method' | 'headers'>): boolean {
  return method === 'GET' && 'sec-websocket-key' in headers
}
