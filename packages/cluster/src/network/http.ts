/** Requests between members: HTTP/1 on the port of the transport, behind its TLS. */
import { once } from 'node:events'
import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request as plainRequest,
} from 'node:http'
import { type RequestOptions, request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { TlsMaterial } from '@coracle/transport-tcp'
import type { Endpoint } from './network.ts'

const PATH = '/coracle/cluster/v1'

/** A request holds a few names, of which JSON may escape every byte. */
const MAX_REQUEST_BYTES = 16 << 10
/** A reply holds a membership, with up to 1024 removed members. */
const MAX_REPLY_BYTES = 1 << 20

/**
 * Returns the `onHttp` of a transport, which owns and closes the sockets. The transport passes a
 * socket on only after its TLS handshake has proved the secret or the certificate of the caller.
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

/** The status with which a request is refused before its body is read, or null. */
function refuseByHeaders({ method, url, headers }: IncomingMessage): number | null {
  if (method !== 'POST' || url !== PATH) return 404
  // With `insecure`, any web page could otherwise change a cluster that its browser reaches.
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
    to: Pick<RequestOptions, 'host' | 'port' | 'servername'>,
    body: string,
  ): Promise<string> {
    const tls = this.#tls
    const options = { ...to, method: 'POST', path: PATH, agent: false, timeout: this.#timeoutMs }
    // Left to Node, NODE_TLS_REJECT_UNAUTHORIZED=0 would make any server a member.
    const request =
      tls === undefined
        ? plainRequest(options)
        : secureRequest({ ...options, rejectUnauthorized: true, ...tls, ...tls.whenCalling })
    request.on('timeout', () => request.destroy(new Error('timed out')))
    // After the headers, reading the body reports the failure.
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
