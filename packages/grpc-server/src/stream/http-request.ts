/** An HTTP request received over HTTP/2. */
import type { IncomingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { type Identity, identityOf } from '../identity.ts'
import type { HttpHead } from './request-head.ts'
import type { HttpRequest } from './http-exchange.ts'

/**
 * Of these fields the first value counts, as in node:http; repeated values of others are joined.
 */
const SINGLE: ReadonlySet<string> = new Set([
  'authorization',
  'content-length',
  'content-type',
  'host',
  'user-agent',
])

/**
 * Body bytes that are read ahead of the handler. Less than half of the smallest window: a
 * WINDOW_UPDATE is sent at half the window, thus never before the handler has read something.
 */
const HIGH_WATER_MARK = 16 << 10

/** Reading a certificate takes time, and a socket that has closed tells nothing. */
const identities = new WeakMap<object, Identity>()

/**
 * Who has sent this request of HTTP/1.1 or HTTP/2, as a call of gRPC on its connection would say.
 *
 * @internal
 */
export function identifyCaller(request: HttpRequest): Identity {
  if (request instanceof Http2Request) return request.caller
  const { socket = {} } = request
  const identity = identities.get(socket) ?? identityOf(socket)
  identities.set(socket, identity)
  return identity
}

interface Parts {
  readonly isSecure: boolean
  readonly caller: Identity
  /** Called when the handler wants to read more of the body. */
  readonly more: () => void
}

export class Http2Request extends Readable implements HttpRequest {
  readonly method: string
  readonly url: string
  readonly headers: IncomingHttpHeaders
  readonly caller: Identity
  readonly #isSecure: boolean

  constructor(path: string, head: HttpHead, { isSecure, caller, more }: Parts) {
    super({ highWaterMark: HIGH_WATER_MARK, read: more })
    this.#isSecure = isSecure
    this.caller = caller
    this.method = head.method
    this.url = path
    this.headers = headersOf(head)
    // Without a listener, an aborted request would throw in handlers that do not handle `error`.
    this.on('error', () => {})
  }

  get socket(): { readonly encrypted: boolean } {
    return { encrypted: this.#isSecure }
  }
}

function headersOf({ authority, fields }: HttpHead): IncomingHttpHeaders {
  // No prototype, because field names come from the client.
  const headers = Object.create(null) as Record<string, string>
  if (authority !== '') headers['host'] = authority
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] as string
    const value = fields[at + 1] as string
    const before = headers[name]
    if (before === undefined) headers[name] = value
    else if (!SINGLE.has(name)) headers[name] = before + (name === 'cookie' ? '; ' : ', ') + value
  }
  return headers
}
