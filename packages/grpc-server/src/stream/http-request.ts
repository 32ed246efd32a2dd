/** An HTTP request received over HTTP/2. */
import type { IncomingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { brandClass } from '@coracle/raft-core/internal'
import { type Identity, identityOf } from '../identity.ts'
import type { HttpHead } from './request-head.ts'
import type { HttpRequest } from './http-exchange.ts'

/** Headers whose duplicates are discarded, as in node:http. Other duplicate headers are joined. */
const SINGLE: ReadonlySet<string> = new Set([
  'authorization',
  'content-length',
  'content-type',
  'host',
  'user-agent',
])

/**
 * Request body read-ahead. Kept below the WINDOW_UPDATE threshold (half the minimum window), so the
 * window is not replenished until the handler starts reading.
 */
const HIGH_WATER_MARK = 16 << 10

/**
 * Identities are cached per socket, because certificate parsing is slow and closed sockets lose
 * their peer information.
 */
const identities = new WeakMap<object, Identity>()

/**
 * Returns the client identity for an HTTP/1.1 or HTTP/2 request, in the same form as for a gRPC
 * call.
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
  /** Called when the handler is ready for more body data. */
  readonly more: () => void
}

export class Http2Request extends Readable implements HttpRequest {
  static {
    brandClass(this, 'Http2Request')
  }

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
    // Prevent an unhandled `error` event if the request is aborted.
    this.on('error', () => {})
  }

  get socket(): { readonly encrypted: boolean } {
    return { encrypted: this.#isSecure }
  }
}

function headersOf({ authority, fields }: HttpHead): IncomingHttpHeaders {
  // Use a null prototype, because header names are untrusted.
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
