/**
 * Sends and serves cluster management requests over HTTP/1. They use the same port and TLS settings
 * as the Raft transport.
 */
import { once } from 'node:events'
import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request as plainRequest,
} from 'node:http'
import { request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import { outboundTls, peerSocketOptions, withServerName } from '@coracle/raft-core/internal/node'
import type { TlsMaterial } from '@coracle/transport-tcp'
import type { Endpoint } from './network.ts'

const PATH = '/coracle/cluster/v1'

/** Maximum request size. Large enough for any valid request, even with worst-case JSON escaping. */
const MAX_REQUEST_BYTES = 16 << 10
/** Maximum reply size. Large enough for a membership that lists 1024 removed members. */
const MAX_REPLY_BYTES = 1 << 20

/**
 * Creates the transport's `onHttp` handler. The transport owns the sockets and passes them on only
 * after the TLS handshake has authenticated the peer.
 */
export function serveRequests({ reply, timeoutMs }: Endpoint): (socket: Socket) => void {
  const server = createServer((request, response) => {
    response.setHeader('connection', 'close')
    const refusal = refuseByHeaders(request)
    if (refusal !== null) response.writeHead(refusal).end()
    else
      readBody(request, MAX_REQUEST_BYTES)
        .then(reply)
        .then(
          (body) => response.end(body),
          (error: Error) => response.writeHead(400).end(error.message),
        )
  })
  server.timeout = timeoutMs
  server.maxRequestsPerSocket = 1
  return (socket) => server.emit('connection', socket)
}

/**
 * Returns an HTTP error status if the request can be rejected from its headers alone, otherwise
 * null.
 */
function refuseByHeaders({ method, url, headers }: IncomingMessage): number | null {
  if (method !== 'POST' || url !== PATH) return 404
  // Reject browser requests, to prevent cross-site request forgery in `insecure` mode.
  if (headers.origin !== undefined) return 403
  return Number(headers['content-length']) > MAX_REQUEST_BYTES ? 413 : null
}

export class HttpClient {
  #tls: TlsMaterial | undefined
  readonly #timeoutMs: number
  readonly #open = new Set<ClientRequest>()

  constructor(tls: TlsMaterial | undefined, timeoutMs: number) {
    this.#tls = tls
    this.#timeoutMs = timeoutMs
  }

  renewTls(tls: TlsMaterial): void {
    this.#tls = tls
  }

  async post(
    to: { readonly host: string; readonly port: number; readonly servername?: string | undefined },
    body: string,
  ): Promise<string> {
    const tls = this.#tls
    const socket = { ...peerSocketOptions(this.#timeoutMs), ...to, timeout: this.#timeoutMs }
    const options = { ...socket, method: 'POST', path: PATH, agent: false }
    const request =
      tls === undefined
        ? plainRequest(options)
        : secureRequest(withServerName({ ...options, ...outboundTls(tls) }, to))
    request.on('timeout', () => request.destroy(new Error('timed out')))
    // Prevent an unhandled `error` event. The awaited calls below report the error.
    request.on('error', () => {})
    this.#open.add(request)
    try {
      const [response] = (await once(request.end(body), 'response')) as [IncomingMessage]
      const reply = await readBody(response, MAX_REPLY_BYTES)
      if (response.statusCode === 200) return reply
      throw new Error(`status ${response.statusCode}: ${reply.slice(0, 300)}`)
    } finally {
      this.#open.delete(request)
    }
  }

  close(): void {
    for (const request of this.#open) request.destroy(new Error('this member has stopped'))
  }
}

async function readBody(message: IncomingMessage, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of message as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > maxBytes) throw new RangeError(`the body has more than ${maxBytes} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}
